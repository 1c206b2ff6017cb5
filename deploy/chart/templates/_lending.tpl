{{/* Not empty if the release has the permissions for machines with spec.node (ADR/0064). Argument: the root context. */}}
{{- define "5spot.lendsNodes" -}}
  {{- $lends := .Values.lendNodes -}}
  {{- if eq (toString $lends) "auto" -}}
    {{- $lends = false -}}
    {{- /* A role of kustomize or of `5spot manifests` is bound to the same account, and Helm would refuse to replace it. */ -}}
    {{- $role := lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" "5spot-controller-lends-nodes" -}}
    {{- $foreign := and $role (ne (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $role) .Release.Name) -}}
    {{- if and .Values.controller.enabled (not $foreign) (.Capabilities.APIVersions.Has "5spot.finos.org/v1beta1/ScheduledMachine") -}}
      {{- range (lookup "5spot.finos.org/v1beta1" "ScheduledMachine" "" "").items -}}
        {{- /* A machine alone grants nothing: its author may be a tenant. Only an administrator can set the consent. */ -}}
        {{- if and (not $lends) .spec.node (not .spec.kubeconfigSecretRef) -}}
          {{- $node := lookup "v1" "Node" "" .spec.node.name -}}
          {{- $lends = eq (dig "metadata" "labels" "node-restriction.kubernetes.io/5spot-namespace" "" $node) .metadata.namespace -}}
          {{- /* Only the controller writes lastNode: for a Node that consents, and for as long as it may have to close that Node. */ -}}
          {{- if dig "status" "lastNode" "uid" "" . -}}
            {{- $lends = true -}}
          {{- end -}}
        {{- end -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- if and .Values.controller.enabled $lends }}true{{ end -}}
{{- end -}}
