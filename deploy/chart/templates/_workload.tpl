{{/* Applies the values to a Deployment or DaemonSet, in place. Keys: root, object, values (of its component), flags. */}}
{{- define "5spot.workload" -}}
  {{- $template := .object.spec.template -}}
  {{- $container := first $template.spec.containers -}}

  {{- $image := .root.Values.image -}}
  {{- $name := print $image.repository ":" ($image.tag | default .root.Chart.AppVersion) -}}
  {{- $_ := set $container "image" (list $name $image.digest | compact | join "@") -}}
  {{- with $image.pullPolicy }}{{ $_ := set $container "imagePullPolicy" . }}{{ end -}}
  {{- with .root.Values.imagePullSecrets }}{{ $_ := set $template.spec "imagePullSecrets" . }}{{ end -}}

  {{- $_ := set $container "args" (concat $container.args .flags (.values.extraArgs | default list)) -}}
  {{- with .values.extraEnv }}{{ $_ := set $container "env" (concat $container.env .) }}{{ end -}}
  {{- with .values.resources }}{{ $_ := set $container "resources" . }}{{ end -}}

  {{- with .values.podLabels }}{{ $_ := mergeOverwrite $template.metadata (dict "labels" .) }}{{ end -}}
  {{- with .values.podAnnotations }}{{ $_ := mergeOverwrite $template.metadata (dict "annotations" .) }}{{ end -}}
  {{- range $field, $value := pick .values "nodeSelector" "tolerations" "affinity" "priorityClassName" -}}
    {{- if $value }}{{ $_ := set $template.spec $field $value }}{{ end -}}
  {{- end -}}
  {{- if hasKey .values "replicas" }}{{ $_ := set .object.spec "replicas" .values.replicas }}{{ end -}}
{{- end -}}
