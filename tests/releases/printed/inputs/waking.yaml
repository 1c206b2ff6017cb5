apiVersion: spotschedules.5spot.finos.org/v1alpha1
kind: TimeBasedSpotSchedule
metadata: {name: nights}
spec:
  timezone: Europe/London
  windows: [{days: [mon-fri], start: "18:30", end: "06:30"}]
---
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata: {name: desk-1}
spec:
  schedule: {apiVersion: spotschedules.5spot.finos.org/v1alpha1, kind: TimeBasedSpotSchedule, name: nights}
  node: {name: desk-1}
  killIfCommands: [java]
  reclaim: {onUnlock: true, awayFor: 10m, keepAwake: true, wakeUp: true, onLoad: 500m}
