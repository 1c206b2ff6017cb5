apiVersion: spotschedules.5spot.finos.org/v1alpha1
kind: TimeBasedSpotSchedule
metadata: {name: nights}
spec:
  timezone: Europe/London
  windows: [{days: [mon-fri], start: "18:30", end: "06:30"}]
---
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata: {name: desk-1, labels: {floor: "1"}}
spec:
  schedule: {apiVersion: spotschedules.5spot.finos.org/v1alpha1, kind: TimeBasedSpotSchedule, name: nights}
  node: {name: desk-1}
  killIfCommands: [java]
  notice: 1h
---
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata: {name: desk-2, labels: {floor: "1"}}
spec:
  schedule: {apiVersion: spotschedules.5spot.finos.org/v1alpha1, kind: TimeBasedSpotSchedule, name: nights}
  node: {name: desk-2}
  reclaim: {onUnlock: true, ownerFirst: true}
