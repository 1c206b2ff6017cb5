{{/* The name of the image. Argument: the root context. */}}
{{- define "5spot.image" -}}
  {{- $image := .Values.image -}}
  {{- /* Helm reads a tag of digits as a float, and would print 1.234567e+06. */ -}}
  {{- $tag := $image.tag | default "" -}}
  {{- if kindIs "float64" $image.tag | or (kindIs "int64" $image.tag) }}{{ $tag = int64 $image.tag | toString }}{{ end -}}
  {{- list (print $image.repository ":" ($tag | default .Chart.AppVersion)) $image.digest | compact | join "@" -}}
{{- end -}}

{{/* Fails if the chart has a new version, and the digest is still that of the running one. Arguments: the root context, the workload. */}}
{{- define "5spot.refuseOldDigest" -}}
  {{- $root := first . -}}
  {{- $object := last . -}}
  {{- $image := $root.Values.image -}}
  {{- if and $root.Release.IsUpgrade $image.digest (not $image.tag) -}}
    {{- with lookup $object.apiVersion $object.kind $object.metadata.namespace $object.metadata.name -}}
      {{- $pinned := regexFind (print ":[^:/]+@" $image.digest "$") (first .spec.template.spec.containers).image -}}
      {{- $tag := $pinned | trimPrefix ":" | splitList "@" | first -}}
      {{- if and $tag (ne $tag $root.Chart.AppVersion) -}}
        {{- fail (printf "image.digest %s is that of %s, which %s %s already runs: set the digest of %s, or keep the old image with image.tag=%s" $image.digest $tag $object.kind $object.metadata.name $root.Chart.AppVersion $tag) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{/* Appends to a list of an object, in place. Arguments: the object, the field, the items. */}}
{{- define "5spot.append" -}}
  {{- $object := first . -}}
  {{- $field := index . 1 -}}
  {{- with last . }}{{ $_ := set $object $field (concat (get $object $field | default list) .) }}{{ end -}}
{{- end -}}

{{/* Applies the values to a Deployment or DaemonSet, in place. Keys: root, object, values (of its component), flags. */}}
{{- define "5spot.workload" -}}
  {{- $template := .object.spec.template -}}
  {{- $container := first $template.spec.containers -}}

  {{- $image := .root.Values.image -}}
  {{- include "5spot.refuseOldDigest" (list .root .object) -}}
  {{- $_ := set $container "image" (include "5spot.image" .root) -}}
  {{- with $image.pullPolicy }}{{ $_ := set $container "imagePullPolicy" . }}{{ end -}}
  {{- with .root.Values.imagePullSecrets }}{{ $_ := set $template.spec "imagePullSecrets" . }}{{ end -}}

  {{- $_ := set $container "args" (concat $container.args .flags (.values.extraArgs | default list)) -}}
  {{- include "5spot.append" (list $container "env" .values.extraEnv) -}}
  {{- include "5spot.append" (list $container "volumeMounts" .values.extraVolumeMounts) -}}
  {{- include "5spot.append" (list $template.spec "volumes" .values.extraVolumes) -}}
  {{- with .values.resources }}{{ $_ := set $container "resources" . }}{{ end -}}

  {{- with .values.podSecurityContext }}{{ $_ := mergeOverwrite $template.spec (dict "securityContext" .) }}{{ end -}}
  {{- with .values.securityContext }}{{ $_ := mergeOverwrite $container.securityContext . }}{{ end -}}

  {{- with .values.topologySpreadConstraints -}}
    {{- $spread := list -}}
    {{- range . -}}
      {{- $constraint := deepCopy (first $template.spec.topologySpreadConstraints) -}}
      {{- range $field, $value := . }}{{ $_ := set $constraint $field $value }}{{ end -}}
      {{- $spread = append $spread $constraint -}}
    {{- end -}}
    {{- $_ := set $template.spec "topologySpreadConstraints" $spread -}}
  {{- end -}}

  {{- include "5spot.mark" (list .root $template.metadata) -}}
  {{- with .values.podLabels }}{{ $_ := mergeOverwrite $template.metadata (dict "labels" .) }}{{ end -}}
  {{- with .values.podAnnotations }}{{ $_ := mergeOverwrite $template.metadata (dict "annotations" .) }}{{ end -}}
  {{- range $field, $value := pick .values "nodeSelector" "tolerations" "priorityClassName" -}}
    {{- if $value }}{{ $_ := set $template.spec $field $value }}{{ end -}}
  {{- end -}}
  {{- with .values.affinity -}}
    {{- /* A Node has to match only one term, so each term of the user gets our requirement. */ -}}
    {{- $required := "requiredDuringSchedulingIgnoredDuringExecution" -}}
    {{- $ours := first (get $template.spec.affinity.nodeAffinity $required).nodeSelectorTerms -}}
    {{- $affinity := deepCopy . -}}
    {{- $ofNodes := $affinity.nodeAffinity | default dict -}}
    {{- $terms := (get $ofNodes $required | default dict).nodeSelectorTerms | default (list dict) -}}
    {{- range $terms }}{{ include "5spot.append" (list . "matchExpressions" $ours.matchExpressions) }}{{ end -}}
    {{- $_ := set $affinity "nodeAffinity" (set $ofNodes $required (dict "nodeSelectorTerms" $terms)) -}}
    {{- $_ := set $template.spec "affinity" $affinity -}}
  {{- end -}}
  {{- if hasKey .values "replicas" }}{{ $_ := set .object.spec "replicas" .values.replicas }}{{ end -}}
{{- end -}}
