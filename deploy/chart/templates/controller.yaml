{{- if .Values.controller.enabled -}}
  {{- $flags := list -}}
  {{- range $of, $groups := .Values.apiGroups -}}
    {{- if ne (join " " $groups) (print $of ".cluster.x-k8s.io k0smotron.io") -}}
      {{- range $groups }}{{ $flags = append $flags (printf "--%s-group=%s" $of .) }}{{ end -}}
    {{- end -}}
  {{- end -}}
  {{- range $name, $count := .Values.limits -}}
    {{- if int $count }}{{ $flags = append $flags (printf "--%s=%d" (kebabcase $name) (int $count)) }}{{ end -}}
  {{- end -}}

  {{- /* The roles for people come with the controller: a second release in this cluster could not own them, too. */ -}}
  {{- $roles := include "5spot.folder" (list . "roles") | fromJsonArray -}}
  {{- range concat (include "5spot.folder" (list . "controller") | fromJsonArray) $roles -}}
    {{- if eq .kind "Deployment" -}}
      {{- include "5spot.workload" (dict "root" $ "object" . "values" $.Values.controller "flags" $flags) -}}
    {{- end -}}
    {{- $object := . -}}
    {{- range .rules -}}
      {{- if has "bootstrap.cluster.x-k8s.io" .apiGroups -}}
        {{- $groups := concat $.Values.apiGroups.bootstrap $.Values.apiGroups.infrastructure | uniq | sortAlpha -}}
        {{- if eq $object.metadata.name "5spot-team" }}{{ $groups = without $groups "k0smotron.io" }}{{ end -}}
        {{- $_ := set . "apiGroups" $groups -}}
        {{- if not $groups }}{{ $_ := set $object "rules" (without $object.rules .) }}{{ end -}}
      {{- end -}}
    {{- end -}}
    {{- include "5spot.print" (list $ .) -}}
  {{- end -}}
{{- end -}}
