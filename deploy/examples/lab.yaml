# A server of a university lab: lent outside teaching hours, to the whole hour, in the grammar of finos 5-Spot.
apiVersion: spotschedules.5spot.finos.org/v1alpha1
kind: TimeBasedSpotSchedule
metadata:
  name: outside-teaching
  namespace: lab
spec:
  timezone: Europe/Berlin
  daysOfWeek: [mon-sun]
  hoursOfDay: ["20-7"]
---
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  name: bench-3
  namespace: lab
spec:
  schedule:
    apiVersion: spotschedules.5spot.finos.org/v1alpha1
    kind: TimeBasedSpotSchedule
    name: outside-teaching
  clusterName: lab
  priority: 80
  version: v1.37.2+k0s.0
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
    kind: K0sWorkerConfig
    spec:
      args: ["--taints=node.5spot.finos.org/lent=true:NoSchedule"]
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
    kind: RemoteMachine
    spec:
      address: 10.40.1.3
      port: 22
      user: k0s
      useSudo: true
      sshKeyRef: {name: lab-ssh}
  nodeTaints:
    - key: node.5spot.finos.org/lent
      value: "true"
      effect: NoSchedule
