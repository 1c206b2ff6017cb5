{{- /* `5spot doctor --print-roles` uses another name, so that neither overwrites the Secrets of the other. */ -}}
{{- if .Values.controller.enabled }}
{{- range $namespace, $names := .Values.kubeconfigSecrets }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: 5spot-chart-kubeconfigs
  namespace: {{ quote $namespace }}
rules:
- apiGroups: [""]
  resources: [secrets]
  resourceNames: {{ toJson $names }}
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: 5spot-chart-kubeconfigs
  namespace: {{ quote $namespace }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: 5spot-chart-kubeconfigs
subjects:
- kind: ServiceAccount
  name: 5spot-controller
  namespace: 5spot-system
{{- end }}
{{- end }}
