apiVersion: spotschedules.5spot.finos.org/v1alpha1
kind: TimeBasedSpotSchedule
metadata: {name: nights}
spec:
  timezone: Europe/London
  windows: [{days: [mon-fri], start: "20:00", end: "06:30"}]
---
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata: {name: desk-1, labels: {floor: "1"}}
spec:
  schedule: {apiVersion: spotschedules.5spot.finos.org/v1alpha1, kind: TimeBasedSpotSchedule, name: nights}
  clusterName: grid
  bootstrapSpec: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta1, kind: K0sWorkerConfig, spec: {version: v1.31.2+k0s.0}}
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    spec: {address: 192.0.2.1, port: 22, user: k0s, useSudo: true, sshKeyRef: {name: ssh}}
  killIfCommands: [java]
---
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata: {name: desk-2, labels: {floor: "1"}}
spec:
  schedule: {apiVersion: spotschedules.5spot.finos.org/v1alpha1, kind: TimeBasedSpotSchedule, name: nights}
  clusterName: grid
  bootstrapSpec: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta1, kind: K0sWorkerConfig, spec: {version: v1.31.2+k0s.0}}
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    spec: {address: 192.0.2.2, port: 22, user: k0s, useSudo: true, sshKeyRef: {name: ssh}}
  killIfCommands: [java]
