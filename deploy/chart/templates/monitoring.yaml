{{- $values := .Values.monitoring -}}
{{- if and $values.enabled .Values.controller.enabled -}}
  {{- $objects := list -}}

  {{- if $values.serviceMonitors -}}
    {{- $file := empty $values.finosRelabelings | ternary "servicemonitor.yaml" "servicemonitor-finos.yaml" -}}
    {{- $objects = include "5spot.file" (list . (print "monitoring/" $file)) | fromJsonArray -}}
  {{- end -}}

  {{- if $values.alerts -}}
    {{- $alerts := .Files.Get "files/monitoring/alerts.yaml" | fromYaml -}}
    {{- $disabled := $values.disabledAlerts | default list -}}
    {{- if not .Values.providers.enabled }}{{ $disabled = append $disabled "FiveSpotProvidersHaveNoLeader" }}{{ end -}}
    {{- $names := list -}}
    {{- range $group := $alerts.spec.groups -}}
      {{- range .rules -}}
        {{- if not .alert }}{{ continue }}{{ end -}}
        {{- $names = append $names .alert | uniq -}}
        {{- if $values.runbookUrl -}}
          {{- $_ := set .annotations "runbook_url" (replace "docs/runbook.md" $values.runbookUrl .annotations.runbook_url) -}}
        {{- end -}}
        {{- if has .alert $disabled }}{{ $_ := set $group "rules" (without $group.rules .) }}{{ end -}}
      {{- end -}}
    {{- end -}}
    {{- range $disabled -}}
      {{- if not (has . $names) -}}
        {{- fail (printf "monitoring.disabledAlerts has %q, which is no alert: write one of %s" . (join ", " $names)) -}}
      {{- end -}}
    {{- end -}}
    {{- $objects = append $objects $alerts -}}
  {{- end -}}

  {{- if $values.dashboard -}}
    {{- $generator := first (.Files.Get "files/monitoring/kustomization.yaml" | fromYaml).configMapGenerator -}}
    {{- $metadata := merge (pick $generator "name" "namespace") (pick $generator.options "labels" "annotations") -}}
    {{- $data := dict "5spot.json" (.Files.Get "files/monitoring/dashboard.json") -}}
    {{- $objects = append $objects (dict "apiVersion" "v1" "kind" "ConfigMap" "metadata" $metadata "data" $data) -}}
  {{- end -}}

  {{- range $object := $objects -}}
    {{- with $values.labels }}{{ $_ := mergeOverwrite $object.metadata (dict "labels" .) }}{{ end -}}
    {{- include "5spot.print" (list $ $object) -}}
  {{- end -}}
{{- end -}}
