# A queue for 60 desks, for Kueue 0.19. A Job joins it with the label `kueue.x-k8s.io/queue-name: desks`.
apiVersion: kueue.x-k8s.io/v1beta2
kind: Topology  # without it, Kueue counts only the quota, and admits Jobs while every desk is closed
metadata:
  name: desks
spec:
  levels:
  # - nodeLabel: 5spot.finos.org/stays-4h  # admits Jobs only to desks that stay four more hours
  - nodeLabel: kubernetes.io/hostname
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ResourceFlavor
metadata:
  name: lent
spec:
  topologyName: desks
  nodeLabels:
    node.5spot.finos.org/lent: "true"
  tolerations:  # only this one: the other taints tell Kueue to move a Job off a desk
  - {key: node.5spot.finos.org/lent, operator: Exists, effect: NoSchedule}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata:
  name: desks
spec:
  namespaceSelector: {}  # every namespace may have a LocalQueue for it
  preemption:
    withinClusterQueue: LowerPriority
  resourceGroups:
  - coveredResources: [cpu, memory]
    flavors:
    - name: lent
      resources:  # upper limits: 60 desks with 8 cores and 32Gi each
      - {name: cpu, nominalQuota: 480}
      - {name: memory, nominalQuota: 1920Gi}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue  # in the namespace of the Jobs
metadata:
  name: desks
spec:
  clusterQueue: desks
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: WorkloadPriorityClass  # for Jobs with the label `kueue.x-k8s.io/priority-class: urgent`
metadata:
  name: urgent
value: 100
description: If the lent desks are full, other Jobs are suspended for this one.
