apiVersion: spotschedules.5spot.finos.org/v1alpha1
kind: TimeBasedSpotSchedule
metadata: {name: out-of-hours, namespace: default}
spec:
  timezone: Europe/London
  windows:
    - {days: [mon-sun], start: "19:00", end: "07:00"}
---
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata: {name: desk-7, namespace: default}
spec:
  node: {name: desk-7}
  schedule:
    apiVersion: spotschedules.5spot.finos.org/v1alpha1
    kind: TimeBasedSpotSchedule
    name: out-of-hours
  killIfCommands: [java, idea]
  reclaim: {rejoin: NextWindow}
  nodeTaints: [{key: node.5spot.finos.org/lent, value: "true", effect: NoSchedule}]
