{{- if .Values.nodeAgent.enabled -}}
  {{- $inPod := eq .Values.nodeAgent.mode "pod" -}}
  {{- range include "5spot.folder" (list . (ternary "node-agent-pod" "node-agent" $inPod)) | fromJsonArray -}}
    {{- if eq .kind "DaemonSet" -}}
      {{- if $inPod -}}
        {{- /* kustomize merges the container of this patch. mergeOverwrite alone would replace it. */ -}}
        {{- $patch := include "5spot.file" (list $ "node-agent-pod/daemonset.yaml") | fromJsonArray | first -}}
        {{- $_ := mergeOverwrite (first .spec.template.spec.containers) (first $patch.spec.template.spec.containers) -}}
        {{- $_ := unset $patch.spec.template.spec "containers" -}}
        {{- $_ := mergeOverwrite . $patch -}}
      {{- end -}}
      {{- include "5spot.workload" (dict "root" $ "object" . "values" $.Values.nodeAgent "flags" list) -}}
    {{- end -}}
    {{- include "5spot.print" (list $ .) -}}
  {{- end -}}
{{- end -}}
