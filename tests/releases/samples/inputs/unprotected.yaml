apiVersion: spotschedules.5spot.finos.org/v1alpha1
kind: TimeBasedSpotSchedule
metadata: {name: nights}
spec:
  timezone: Europe/London
  windows: [{days: [mon-fri], start: "18:30", end: "06:30"}]
---
# lint has a note on this machine.
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata: {name: desk-3}
spec:
  schedule: {apiVersion: spotschedules.5spot.finos.org/v1alpha1, kind: TimeBasedSpotSchedule, name: nights}
  node: {name: desk-3}
  killIfCommands: [java]
  reclaim: {ownerFirst: false}
