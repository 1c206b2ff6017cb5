{{- /* `5spot doctor --print-roles` uses another name, so that neither overwrites the Secrets of the other. */ -}}
{{- if .Values.controller.enabled -}}
  {{- $name := "5spot-chart-kubeconfigs" -}}
  {{- $group := "rbac.authorization.k8s.io" -}}
  {{- range $namespace, $names := .Values.kubeconfigSecrets -}}
    {{- $common := dict "apiVersion" (print $group "/v1") "metadata" (dict "name" $name "namespace" $namespace) -}}
    {{- $rule := dict "apiGroups" (list "") "resources" (list "secrets") "resourceNames" $names "verbs" (list "get" "list" "watch") -}}
    {{- include "5spot.print" (list $ (merge (dict "kind" "Role" "rules" (list $rule)) $common)) -}}
    {{- $role := dict "apiGroup" $group "kind" "Role" "name" $name -}}
    {{- $account := dict "kind" "ServiceAccount" "name" "5spot-controller" "namespace" "5spot-system" -}}
    {{- include "5spot.print" (list $ (merge (dict "kind" "RoleBinding" "roleRef" $role "subjects" (list $account)) $common)) -}}
  {{- end -}}
{{- end -}}
