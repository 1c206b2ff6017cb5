# Made from the models by `5spot crds`; change them (core/api/) and run `make generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: prometheusspotschedules.spotschedules.5spot.finos.org
  labels:
    clusterctl.cluster.x-k8s.io: ''
    clusterctl.cluster.x-k8s.io/move-hierarchy: ''
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: spotschedules.5spot.finos.org
  scope: Namespaced
  names:
    plural: prometheusspotschedules
    singular: prometheusspotschedule
    kind: PrometheusSpotSchedule
    listKind: PrometheusSpotScheduleList
    shortNames:
    - pss
    categories:
    - fivespot
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Active
      type: boolean
      jsonPath: .status.active
    - name: NextTransition
      type: string
      jsonPath: .status.nextTransitionTime
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        description: Active while a PromQL query is true.
        type: object
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
            properties:
              name:
                type: string
          spec:
            description: The desired state.
            type: object
            properties:
              url:
                description: Deprecated. The schedule is Ready only if this is the provider's `--prometheus-url`.
                type: string
                pattern: ^https?://[^/?#@\x00-\x20]+(/[^?#\x00-\x20]*)?$
                maxLength: 2048
              tls:
                description: 'Deprecated: use the provider''s `--prometheus-ca-file`. With this field, the schedule is not Ready.'
                type: object
                properties:
                  caSecretRef:
                    description: Secret with the CA certificate.
                    type: object
                    properties:
                      name:
                        description: Name of the Secret.
                        type: string
                        pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$
                        minLength: 1
                        maxLength: 253
                      key:
                        description: Key in the data of the Secret.
                        type: string
                        pattern: ^[-._a-zA-Z0-9]+$
                        minLength: 1
                        maxLength: 253
                        default: value
                    required:
                    - name
                  serverName:
                    description: Name in the server's certificate.
                    type: string
                    maxLength: 253
              bearerTokenSecretRef:
                description: 'Deprecated: use the provider''s `--prometheus-token-file`. With this field, the schedule is not Ready.'
                type: object
                properties:
                  name:
                    description: Name of the Secret.
                    type: string
                    pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$
                    minLength: 1
                    maxLength: 253
                  key:
                    description: Key in the data of the Secret.
                    type: string
                    pattern: ^[-._a-zA-Z0-9]+$
                    minLength: 1
                    maxLength: 253
                    default: value
                required:
                - name
              query:
                description: 'PromQL; true while any sample is not zero, so compare with bool: `sum(load) < bool 1`.'
                type: string
                minLength: 1
                maxLength: 8192
              interval:
                description: Time between two queries.
                type: string
                pattern: ^[0-9]{1,8}[smh]$
                maxLength: 9
                x-kubernetes-validations:
                - rule: '!self.matches(''^0+[smh]$'')'
                  message: write at least 1s
                - rule: '!self.matches(''^[0-9]{1,8}[smh]$'') || duration(self) <= duration(''24h'')'
                  message: write a whole number and one of s, m, h, at most 24h, such as 90s, 5m or 2h
                default: 30s
              for:
                description: How long a change must hold before it is published.
                type: string
                pattern: ^[0-9]{1,8}[smh]$
                maxLength: 9
                x-kubernetes-validations:
                - rule: '!self.matches(''^[0-9]{1,8}[smh]$'') || duration(self) <= duration(''24h'')'
                  message: write a whole number and one of s, m, h, at most 24h, such as 90s, 5m or 2h
                default: 0s
              onEmpty:
                description: 'If the query returns no sample, as when scraping fails: machines leave (Inactive, the default), or the last known state holds (Hold).'
                type: string
                enum:
                - Inactive
                - Hold
            required:
            - query
          status:
            description: The observed state.
            type: object
            properties:
              active:
                description: Whether machines that refer to this schedule should be in their cluster now.
                type: boolean
              observedGeneration:
                description: The generation of the spec that this answer is for.
                type: integer
              lastTransitionTime:
                description: When `active` last changed.
                type: string
                pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                format: date-time
                maxLength: 35
              nextTransitionTime:
                description: When `active` will change next; null for never, or if unknown.
                type: string
                pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                format: date-time
                maxLength: 35
              activeAtLeastUntil:
                description: 'Until when `active` is known to stay true, if that is not `nextTransitionTime`. The year 9999 means: until a spec is changed.'
                type: string
                pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                format: date-time
                maxLength: 35
              effectiveTimezone:
                description: The time zone that was used.
                type: string
              conditions:
                description: If Ready is not True, `active` is ignored.
                type: array
                items:
                  description: 'A condition after metav1.Condition: merged by type; the time moves only when `status` does.'
                  type: object
                  properties:
                    type:
                      description: Type of the condition.
                      type: string
                      minLength: 1
                      maxLength: 316
                    status:
                      description: True, False or Unknown.
                      type: string
                      enum:
                      - 'True'
                      - 'False'
                      - Unknown
                    reason:
                      description: The cause, in one word.
                      type: string
                      maxLength: 1024
                    message:
                      description: One sentence for people.
                      type: string
                      maxLength: 32768
                    lastTransitionTime:
                      description: When `status` last changed.
                      type: string
                      pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      format: date-time
                      maxLength: 35
                    observedGeneration:
                      description: The generation of the spec that this condition describes.
                      type: integer
                  required:
                  - type
                  - status
                maxItems: 64
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - type
        required:
        - spec
