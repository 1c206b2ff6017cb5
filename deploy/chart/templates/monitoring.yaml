{{- $values := .Values.monitoring -}}
{{- if and $values.enabled .Values.controller.enabled -}}
  {{- $objects := list -}}

  {{- if $values.serviceMonitors -}}
    {{- $file := empty $values.finosRelabelings | ternary "servicemonitor.yaml" "servicemonitor-finos.yaml" -}}
    {{- $objects = include "5spot.file" (list . (print "monitoring/" $file)) | fromJsonArray -}}
  {{- end -}}

  {{- if $values.alerts -}}
    {{- $alerts := .Files.Get "files/monitoring/alerts.yaml" | fromYaml -}}
    {{- range $group := $alerts.spec.groups -}}
      {{- range .rules -}}
        {{- if and (eq (get . "alert") "FiveSpotProvidersHaveNoLeader") (not $.Values.providers.enabled) -}}
          {{- $_ := set $group "rules" (without $group.rules .) -}}
        {{- end -}}
      {{- end -}}
    {{- end -}}
    {{- $objects = append $objects $alerts -}}
  {{- end -}}

  {{- if $values.dashboard -}}
    {{- $generator := first (.Files.Get "files/monitoring/kustomization.yaml" | fromYaml).configMapGenerator -}}
    {{- $metadata := set (pick $generator "name" "namespace") "labels" $generator.options.labels -}}
    {{- $data := dict "5spot.json" (.Files.Get "files/monitoring/dashboard.json") -}}
    {{- $objects = append $objects (dict "apiVersion" "v1" "kind" "ConfigMap" "metadata" $metadata "data" $data) -}}
  {{- end -}}

  {{- range $object := $objects -}}
    {{- with $values.labels }}{{ $_ := mergeOverwrite $object.metadata (dict "labels" .) }}{{ end -}}
    {{- include "5spot.print" (list $ $object) -}}
  {{- end -}}
{{- end -}}
