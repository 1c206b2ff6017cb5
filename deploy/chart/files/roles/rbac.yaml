# Each role repeats the rules of the one before it. None may read or create a Secret: one of them is the controller's token.
# None may patch a Node: that includes its consent (ADR/0077).
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: 5spot-viewer
rules:
- apiGroups: [5spot.finos.org]
  resources: [scheduledmachines]
  verbs: [get, list, watch]
- apiGroups: [spotschedules.5spot.finos.org]
  resources: ["*"]
  verbs: [get, list, watch]
# To warn of a pause.
- apiGroups: [cluster.x-k8s.io]
  resources: [clusters, machines]
  verbs: [list]
# To warn of an outage. The names of the Leases depend on the flags of controller and providers.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list]
# To name the owners who wait in an outage, and for `5spot init` and `5spot diff`.
- apiGroups: [""]
  resources: [nodes]
  verbs: [list]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [5spot-pool]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: 5spot-on-call
rules:
- apiGroups: [5spot.finos.org]
  resources: [scheduledmachines]
  verbs: [get, list, watch, patch]
- apiGroups: [spotschedules.5spot.finos.org]
  resources: ["*"]
  verbs: [get, list, watch]
- apiGroups: [cluster.x-k8s.io]
  resources: [clusters, machines]
  verbs: [list]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list]
- apiGroups: [""]
  resources: [nodes]
  verbs: [list]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [5spot-pool]
  verbs: [get]
---
# Bind it only in the team's namespace: see docs/roles.md#a-team-with-cluster-api.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: 5spot-team
rules:
- apiGroups: [5spot.finos.org]
  resources: [scheduledmachines]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [spotschedules.5spot.finos.org]
  resources: ["*"]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [cluster.x-k8s.io]
  resources: [clusters, machines]
  verbs: [list]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list]
- apiGroups: [""]
  resources: [nodes]
  verbs: [list]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [5spot-pool]
  verbs: [get]
# The policy 5spot-embedded-objects asks the author of a machine of Cluster API for the verb embed.
# Not create: the provisionJob of a RemoteMachine runs in any namespace, and only the controller refuses it.
- apiGroups: [cluster.x-k8s.io]
  resources: [machines]
  verbs: [embed]
# Not k0smotron.io: its kinds can name the clusters and Secrets of other namespaces.
# `5spot uninstall` reads these objects to check the reset of a host.
- apiGroups: [bootstrap.cluster.x-k8s.io, infrastructure.cluster.x-k8s.io]
  resources: ["*"]
  verbs: [get, embed]
