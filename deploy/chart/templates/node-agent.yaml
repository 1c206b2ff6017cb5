{{- if .Values.nodeAgent.enabled -}}
  {{- $inPod := eq .Values.nodeAgent.mode "pod" -}}
  {{- $arguments := .Values.nodeAgent.extraArgs | default list -}}
  {{- $known := splitList " " "--kubeconfig --node-name --metrics-port --bind-address --detector --poll --load-cgroups --skip-host-id-check --log-format --config --host-root --from-cluster --while-labelled" -}}
  {{- range $arguments -}}
    {{- if and (not $inPod) (hasPrefix "-" .) (not (has (splitList "=" . | first) $known)) -}}
      {{- fail (printf "nodeAgent.extraArgs has %q, which the mode service does not take: write one of %s" . (join " " $known)) -}}
    {{- end -}}
  {{- end -}}
  {{- range include "5spot.folder" (list . (ternary "node-agent-pod" "node-agent" $inPod)) | fromJsonArray -}}
    {{- if eq .kind "DaemonSet" -}}
      {{- if $inPod -}}
        {{- /* kustomize merges the container of this patch. mergeOverwrite alone would replace it. */ -}}
        {{- $patch := include "5spot.file" (list $ "node-agent-pod/daemonset.yaml") | fromJsonArray | first -}}
        {{- $_ := mergeOverwrite (first .spec.template.spec.containers) (first $patch.spec.template.spec.containers) -}}
        {{- $_ := unset $patch.spec.template.spec "containers" -}}
        {{- $_ := mergeOverwrite . $patch -}}
        {{- $container := first .spec.template.spec.containers -}}
        {{- with regexFindAll "--metrics-port[= ][0-9]+" (join " " $arguments) -1 -}}
          {{- $port := last . | regexFind "[0-9]+" | int -}}
          {{- $_ := set $container.readinessProbe.httpGet "port" $port -}}
          {{- if not $port }}{{ $_ := unset $container "readinessProbe" }}{{ end -}}
        {{- end -}}
      {{- end -}}
      {{- include "5spot.workload" (dict "root" $ "object" . "values" $.Values.nodeAgent "flags" list) -}}
    {{- end -}}
    {{- include "5spot.print" (list $ .) -}}
  {{- end -}}
{{- end -}}
