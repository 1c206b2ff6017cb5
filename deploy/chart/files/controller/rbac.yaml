# What the machine controller may do in the management cluster. It also reads the Secrets with the kubeconfigs of child clusters.
# RBAC cannot select them by label, so grant them by name, after you have created machines:
#   5spot doctor --print-roles | kubectl apply -f -
# In a child cluster, it acts as the user of that cluster's kubeconfig: see deploy/child-cluster/rbac.yaml.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: 5spot-controller
  namespace: 5spot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: 5spot-controller
rules:
- apiGroups: [5spot.finos.org]
  resources: [scheduledmachines]
  verbs: [get, list, watch, patch]
- apiGroups: [5spot.finos.org]
  resources: [scheduledmachines/status]
  verbs: [patch]
# Owner references with blockOwnerDeletion, where the admission plugin that asks for this is on.
- apiGroups: [5spot.finos.org]
  resources: [scheduledmachines/finalizers]
  verbs: [update]
# At its start the controller checks whether the installed CRD has all fields.
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  resourceNames: [scheduledmachines.5spot.finos.org]
  verbs: [get]
# Providers are anybody's kinds in this group. Their status is read, and nothing is written.
- apiGroups: [spotschedules.5spot.finos.org]
  resources: ["*"]
  verbs: [list, watch]
- apiGroups: [cluster.x-k8s.io]
  resources: [clusters]
  verbs: [get, list, watch]
- apiGroups: [cluster.x-k8s.io]
  resources: [machines]
  verbs: [get, list, watch, create, patch, delete]
# Which kinds there are in these groups is up to whoever installs Cluster API providers.
- apiGroups: [bootstrap.cluster.x-k8s.io, infrastructure.cluster.x-k8s.io, k0smotron.io]
  resources: ["*"]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, patch]
# In every namespace, to find out whether 5-Spot is installed twice.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [5spot-leader]
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: 5spot-controller
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: 5spot-controller
subjects:
- kind: ServiceAccount
  name: 5spot-controller
  namespace: 5spot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: 5spot-controller
  namespace: 5spot-system
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [5spot-leader]
  verbs: [get, watch, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: 5spot-controller
  namespace: 5spot-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: 5spot-controller
subjects:
- kind: ServiceAccount
  name: 5spot-controller
  namespace: 5spot-system
