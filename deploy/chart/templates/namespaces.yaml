{{- $folder := ternary "node-agent" "controller" (not (empty .Values.nodeAgent.enabled)) -}}
{{- range include "5spot.file" (list . (print $folder "/namespace.yaml")) | fromJsonArray -}}
  {{- /* The namespace of a release exists before the release, so Helm would refuse to own it. */ -}}
  {{- if ne .metadata.name $.Release.Namespace -}}
    {{- /* It also has objects of others: the users' Secrets, and the configuration of the node agents. */ -}}
    {{- if eq .metadata.name "5spot-system" -}}
      {{- $_ := set .metadata "annotations" (dict "helm.sh/resource-policy" "keep") -}}
    {{- end -}}
    {{- printf "\n---\n%s\n" (toYaml .) -}}
  {{- end -}}
{{- end -}}
