# Workstations of a trading floor: lent at night and at weekends, never while the owner may sit at them.
apiVersion: spotschedules.5spot.finos.org/v1alpha1
kind: TimeBasedSpotSchedule
metadata:
  name: out-of-hours
  namespace: floor-2
spec:
  timezone: Europe/London
  windows:
    - days: [mon-fri]
      start: "18:30"
      end: "06:30"
    - days: [sat-sun]
      start: "06:30"
      end: "06:30"
  overrides:
    - dates: ["2026-03-04"]
      name: quarter end, the desks stay late
      windows:
        - start: "22:00"
          end: "06:30"
---
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  name: desk-7
  namespace: floor-2
spec:
  schedule:
    apiVersion: spotschedules.5spot.finos.org/v1alpha1
    kind: TimeBasedSpotSchedule
    name: out-of-hours
  clusterName: floor-2
  version: v1.37.2+k0s.0
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
    kind: K0sWorkerConfig
    spec:
      args:
        # The second taint keeps pods away until the node agent watches.
        - --taints=node.5spot.finos.org/lent=true:NoSchedule,5spot.finos.org/agent-not-ready:NoSchedule
        - --kubelet-extra-args=--system-reserved=memory=8Gi,ephemeral-storage=50Gi  # for the owner
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
    kind: RemoteMachine
    spec:
      address: 10.20.2.7
      port: 22
      user: k0s
      useSudo: true
      sshKeyRef: {name: floor-2-ssh}
  killIfCommands: [java, idea]
  reclaim:
    rejoin: NextWindow  # after a reclaim, the host is lent again on the next evening
  nodeTaints:           # only pods that tolerate it run here; `args` has it from the first second
    - key: node.5spot.finos.org/lent
      value: "true"
      effect: NoSchedule
---
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  name: desk-9
  namespace: floor-2
spec:
  schedule:
    apiVersion: spotschedules.5spot.finos.org/v1alpha1
    kind: TimeBasedSpotSchedule
    name: out-of-hours
  clusterName: floor-2
  gracefulShutdownTimeout: 10m
  version: v1.37.2+k0s.0
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
    kind: K0sWorkerConfig
    spec:
      args:
        - --taints=node.5spot.finos.org/lent=true:NoSchedule
        - --kubelet-extra-args=--system-reserved=memory=8Gi,ephemeral-storage=50Gi  # for the owner
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
    kind: RemoteMachine
    spec:
      address: 10.20.2.9
      port: 22
      user: k0s
      useSudo: true
      sshKeyRef: {name: floor-2-ssh}
  nodeTaints:
    - key: node.5spot.finos.org/lent
      value: "true"
      effect: NoSchedule
