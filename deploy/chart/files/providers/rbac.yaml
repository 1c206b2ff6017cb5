# What the provider controllers may do: read every kind of the group, publish the status of ours.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: 5spot-provider
  namespace: 5spot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: 5spot-provider
rules:
- apiGroups: [spotschedules.5spot.finos.org]
  resources: ["*"]
  verbs: [list, watch]
- apiGroups: [spotschedules.5spot.finos.org]
  resources:
  - timebasedspotschedules/status
  - capitalmarketsschedules/status
  - manualspotschedules/status
  - compositespotschedules/status
  - prometheusspotschedules/status
  verbs: [patch]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, patch]
# In every namespace, to find out whether 5-Spot is installed twice.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames:
  # Of processes with two or three of the kinds the Lease has all their names: add it, or say --lease-name.
  - 5spot-provider
  - 5spot-provider-time-based
  - 5spot-provider-capital-markets
  - 5spot-provider-manual
  - 5spot-provider-composite
  - 5spot-provider-prometheus
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: 5spot-provider
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: 5spot-provider
subjects:
- kind: ServiceAccount
  name: 5spot-provider
  namespace: 5spot-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: 5spot-provider
  namespace: 5spot-system
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  # Of processes with two or three of the kinds the Lease has all their names: add it, or say --lease-name.
  resourceNames:
  - 5spot-provider
  - 5spot-provider-time-based
  - 5spot-provider-capital-markets
  - 5spot-provider-manual
  - 5spot-provider-composite
  - 5spot-provider-prometheus
  verbs: [get, watch, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: 5spot-provider
  namespace: 5spot-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: 5spot-provider
subjects:
- kind: ServiceAccount
  name: 5spot-provider
  namespace: 5spot-system
