# A pricing server that its desk does not need while the exchange is open: it is lent to the risk cluster for the
# session. Windows and holidays of the New York Stock Exchange, spring 2026.
apiVersion: spotschedules.5spot.finos.org/v1alpha1
kind: CapitalMarketsSchedule
metadata:
  name: new-york
  namespace: risk
spec:
  timezone: America/New_York
  windows:
    - days: [mon-fri]
      start: "09:30"
      end: "16:00"
  holidays: ["2026-04-03", "2026-05-25"]
---
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  name: pricer-1
  namespace: risk
spec:
  schedule:
    apiVersion: spotschedules.5spot.finos.org/v1alpha1
    kind: CapitalMarketsSchedule
    name: new-york
  clusterName: risk
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
    kind: K0sWorkerConfig
    spec:
      version: v1.37.2+k0s.0
      args: ["--taints=node.5spot.finos.org/lent=true:NoSchedule"]
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
    kind: RemoteMachine
    spec:
      address: 10.30.0.1
      port: 22
      user: k0s
      useSudo: true
      sshKeyRef:
        name: risk-ssh
  nodeTaints:
    - key: node.5spot.finos.org/lent
      value: "true"
      effect: NoSchedule
