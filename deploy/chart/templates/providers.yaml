{{- if .Values.providers.enabled -}}
  {{- $prometheus := .Values.prometheus -}}
  {{- if and (or $prometheus.tokenSecret.name $prometheus.caSecret.name) (not (hasPrefix "https://" $prometheus.url)) -}}
    {{- fail (printf "prometheus.url %q is refused: with prometheus.tokenSecret or prometheus.caSecret, write an https:// URL" $prometheus.url) -}}
  {{- end -}}
  {{- if and $prometheus.tenant (not $prometheus.url) -}}
    {{- fail "prometheus.url is empty: set it, or remove prometheus.tenant" -}}
  {{- end -}}

  {{- $flags := list -}}
  {{- $port := int $prometheus.targetPort -}}
  {{- with $prometheus.url -}}
    {{- $flags = append $flags (print "--prometheus-url=" .) -}}
    {{- $written := regexFind ":[0-9]+$" (urlParse .).host | trimPrefix ":" | int -}}
    {{- $port = coalesce $port $written (hasPrefix "https" . | ternary 443 80) -}}
  {{- end -}}
  {{- with $prometheus.tenant }}{{ $flags = append $flags (print "--prometheus-tenant=" .) }}{{ end -}}
  {{- $secrets := list -}}
  {{- range $file, $secret := dict "token" $prometheus.tokenSecret "ca" $prometheus.caSecret -}}
    {{- if $secret.name -}}
      {{- $flags = append $flags (printf "--prometheus-%s-file=/var/run/prometheus/%s" $file $file) -}}
      {{- $secrets = append $secrets (dict "secret" (dict "name" $secret.name "items" (list (dict "key" $secret.key "path" $file)))) -}}
    {{- end -}}
  {{- end -}}

  {{- $ports := append (.Values.networkPolicies.providerPorts | default list) $port -}}
  {{- range .Values.providers.extraEnv -}}
    {{- if and (has (lower .name) (list "http_proxy" "https_proxy")) .value -}}
      {{- $written := regexFind ":[0-9]+/?$" .value | trimAll ":/" | int -}}
      {{- $usual := get (dict "https" 443 "socks5" 1080 "socks5h" 1080) (splitList "://" .value | first) -}}
      {{- $ports = append $ports (coalesce $written $usual 80) -}}
    {{- end -}}
  {{- end -}}

  {{- range include "5spot.folder" (list . "providers") | fromJsonArray -}}
    {{- if eq .kind "Deployment" -}}
      {{- include "5spot.workload" (dict "root" $ "object" . "values" $.Values.providers "flags" $flags) -}}
      {{- if $secrets -}}
        {{- $pod := .spec.template.spec -}}
        {{- include "5spot.append" (list $pod "volumes" (list (dict "name" "prometheus" "projected" (dict "sources" $secrets)))) -}}
        {{- include "5spot.append" (list (first $pod.containers) "volumeMounts" (list (dict "name" "prometheus" "mountPath" "/var/run/prometheus"))) -}}
      {{- end -}}
    {{- else if eq .kind "NetworkPolicy" -}}
      {{- $policy := .spec -}}
      {{- range $ports | compact | uniq -}}
        {{- $_ := set $policy "egress" (append $policy.egress (dict "ports" (list (dict "port" (int .))))) -}}
      {{- end -}}
    {{- end -}}
    {{- include "5spot.print" (list $ .) -}}
  {{- end -}}
{{- end -}}
