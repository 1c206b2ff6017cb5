{{- /*
Helm refuses a namespace that exists without it, so the release leaves such a namespace out. But an upgrade deletes
what the previous revision had and this one lacks. So a ConfigMap records which namespaces were left out.
*/ -}}
{{- $record := dict "name" (print .Release.Name "-foreign-namespaces") "namespace" .Release.Namespace -}}
{{- $recorded := (lookup "v1" "ConfigMap" $record.namespace $record.name).data | default dict -}}
{{- $hadAgent := lookup "rbac.authorization.k8s.io/v1" "Role" "5spot-system" "5spot-reclaim-agent" -}}
{{- $foreign := dict -}}

{{- $folder := ternary "node-agent" "controller" (not (empty .Values.nodeAgent.enabled)) -}}
{{- range include "5spot.file" (list . (print $folder "/namespace.yaml")) | fromJsonArray -}}
  {{- $name := .metadata.name -}}
  {{- /* The namespace of a release exists before the release. */ -}}
  {{- if ne $name $.Release.Namespace -}}
    {{- $live := lookup "v1" "Namespace" "" $name -}}
    {{- $owner := dig "metadata" "annotations" dict $live -}}
    {{- $owned := and (eq (get $owner "meta.helm.sh/release-name") $.Release.Name) (eq (get $owner "meta.helm.sh/release-namespace") $.Release.Namespace) -}}
    {{- $wasAbsent := or $.Release.IsInstall (hasKey $recorded $name) (and (eq $name "5spot-node-agent") (not $hadAgent)) -}}
    {{- if and $live (not $owned) $wasAbsent -}}
      {{- $_ := set $foreign $name "existed before the release" -}}
    {{- else -}}
      {{- /* It also has objects of others: the users' Secrets, and the configuration of the node agents. */ -}}
      {{- if eq $name "5spot-system" -}}
        {{- $_ := set .metadata "annotations" (dict "helm.sh/resource-policy" "keep") -}}
      {{- end -}}
      {{- include "5spot.document" (list $ .) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- with $foreign -}}
  {{- include "5spot.document" (list $ (dict "apiVersion" "v1" "kind" "ConfigMap" "metadata" $record "data" .)) -}}
{{- end -}}
