{{- /* Helm never upgrades the folder crds/ of a chart. An annotation on each CRD keeps it at an uninstall. */ -}}
{{- if or .Values.controller.enabled .Values.providers.enabled -}}
  {{- range $path, $_ := .Files.Glob "files/crds/*.yaml" -}}
    {{- $crd := $.Files.Get $path | fromYaml -}}
    {{- if eq $crd.spec.names.kind "ScheduledMachine" -}}
      {{- $fields := (first $crd.spec.versions).schema.openAPIV3Schema.properties.spec.properties -}}
      {{- range $of, $groups := $.Values.apiGroups -}}
        {{- $apiVersion := (get $fields (print $of "Spec")).properties.apiVersion -}}
        {{- $version := splitList "/" $apiVersion.pattern | last -}}
        {{- $_ := set $apiVersion "pattern" (printf "^(%s)/%s" (join "|" $groups | replace "." "[.]") $version) -}}
      {{- end -}}
    {{- end -}}
    {{- include "5spot.print" (list $ $crd) -}}
  {{- end -}}
{{- end -}}
