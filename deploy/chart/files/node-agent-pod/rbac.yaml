# For the request. An agent on the host has the rights of its kubelet instead.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: 5spot-reclaim-agent
rules:
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: 5spot-reclaim-agent
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: 5spot-reclaim-agent
subjects:
- kind: ServiceAccount
  name: 5spot-reclaim-agent
  namespace: 5spot-node-agent
