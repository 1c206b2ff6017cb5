{{/*
The chart has no manifests of its own. files/ links to the kustomize folders, and each template reads one
of them and applies the values to its objects (ADR/0053).
*/}}

{{/* The objects of a file, as a JSON list. Arguments: the root context, the path below files/. */}}
{{- define "5spot.file" -}}
  {{- $path := print "files/" (last .) -}}
  {{- $text := (first .).Files.Get $path | required (print $path " is missing: copy the chart with `cp -rL`, or use `helm package`") -}}
  {{- $objects := list -}}
  {{- range splitList "\n---\n" $text -}}
    {{- $object := fromYaml (print . "\n") -}}
    {{- with $object.Error }}{{ fail (print $path ": " .) }}{{ end -}}
    {{- $objects = append $objects $object -}}
  {{- end -}}
  {{- toJson $objects -}}
{{- end -}}

{{/* The resources of a kustomization, as a JSON list. Arguments: the root context, the folder below files/. */}}
{{- define "5spot.folder" -}}
  {{- $root := first . -}}
  {{- $folder := last . -}}
  {{- $kustomization := include "5spot.file" (list $root (print $folder "/kustomization.yaml")) | fromJsonArray | first -}}
  {{- $objects := list -}}
  {{- range $kustomization.resources -}}
    {{- $reader := hasSuffix ".yaml" . | ternary "5spot.file" "5spot.folder" -}}
    {{- $objects = concat $objects (include $reader (list $root (print $folder "/" . | clean)) | fromJsonArray) -}}
  {{- end -}}
  {{- toJson $objects -}}
{{- end -}}

{{/* Adds the common labels and annotations, in place. Those of the manifests stay. Arguments: the root context, the metadata. */}}
{{- define "5spot.mark" -}}
  {{- $metadata := last . -}}
  {{- with (first .).Values.commonLabels }}{{ $_ := merge $metadata (dict "labels" (deepCopy .)) }}{{ end -}}
  {{- with (first .).Values.commonAnnotations }}{{ $_ := merge $metadata (dict "annotations" (deepCopy .)) }}{{ end -}}
{{- end -}}

{{/* An object as a YAML document. Arguments: the root context, the object. */}}
{{- define "5spot.document" -}}
  {{- include "5spot.mark" (list (first .) (last .).metadata) -}}
  {{- printf "\n---\n%s\n" (toYaml (last .)) -}}
{{- end -}}

{{/* The same, unless the object is turned off or namespaces.yaml prints it. */}}
{{- define "5spot.print" -}}
  {{- $kind := (last .).kind -}}
  {{- if and (ne $kind "Namespace") (or (ne $kind "NetworkPolicy") (first .).Values.networkPolicies.enabled) -}}
    {{- include "5spot.document" . -}}
  {{- end -}}
{{- end -}}
