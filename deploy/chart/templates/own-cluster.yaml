{{- if include "5spot.lendsNodes" . -}}
  {{- range include "5spot.folder" (list . "own-cluster") | fromJsonArray -}}
    {{- include "5spot.print" (list $ .) -}}
  {{- end -}}
{{- end -}}
