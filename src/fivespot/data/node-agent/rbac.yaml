apiVersion: v1
kind: ServiceAccount
metadata:
  name: 5spot-reclaim-agent
  namespace: 5spot-node-agent
---
# The controller writes one ConfigMap for each Node there.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: 5spot-reclaim-agent
  namespace: 5spot-system
rules:
- apiGroups: [""]
  resources: [configmaps]
  verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: 5spot-reclaim-agent
  namespace: 5spot-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: 5spot-reclaim-agent
subjects:
- kind: ServiceAccount
  name: 5spot-reclaim-agent
  namespace: 5spot-node-agent
