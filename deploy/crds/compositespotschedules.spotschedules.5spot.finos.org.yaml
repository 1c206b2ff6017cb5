# Made from the models by `5spot crds`; change them (core/api/) and run `make generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: compositespotschedules.spotschedules.5spot.finos.org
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
    plural: compositespotschedules
    singular: compositespotschedule
    kind: CompositeSpotSchedule
    listKind: CompositeSpotScheduleList
    shortNames:
    - css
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
        description: Combines the answers of other schedules.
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
              allOf:
                description: Active when all of these schedules are.
                type: array
                items:
                  description: A schedule in the same namespace.
                  type: object
                  properties:
                    apiVersion:
                      description: Group and version of the schedule.
                      type: string
                      pattern: ^spotschedules[.]5spot[.]finos[.]org/v[0-9][a-z0-9]{0,62}$
                      maxLength: 253
                      x-kubernetes-validations:
                      - rule: self.startsWith('spotschedules.5spot.finos.org/')
                        message: the group must be spotschedules.5spot.finos.org
                    kind:
                      description: Kind of the schedule.
                      type: string
                      pattern: ^[A-Z][A-Za-z0-9]{0,62}$
                      minLength: 1
                      maxLength: 63
                    name:
                      description: Name of the schedule.
                      type: string
                      pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                  required:
                  - apiVersion
                  - kind
                  - name
                minItems: 1
                maxItems: 32
              anyOf:
                description: Active when at least one of these schedules is.
                type: array
                items:
                  description: A schedule in the same namespace.
                  type: object
                  properties:
                    apiVersion:
                      description: Group and version of the schedule.
                      type: string
                      pattern: ^spotschedules[.]5spot[.]finos[.]org/v[0-9][a-z0-9]{0,62}$
                      maxLength: 253
                      x-kubernetes-validations:
                      - rule: self.startsWith('spotschedules.5spot.finos.org/')
                        message: the group must be spotschedules.5spot.finos.org
                    kind:
                      description: Kind of the schedule.
                      type: string
                      pattern: ^[A-Z][A-Za-z0-9]{0,62}$
                      minLength: 1
                      maxLength: 63
                    name:
                      description: Name of the schedule.
                      type: string
                      pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                  required:
                  - apiVersion
                  - kind
                  - name
                minItems: 1
                maxItems: 32
              not:
                description: Active when this schedule is not.
                type: array
                items:
                  description: A schedule in the same namespace.
                  type: object
                  properties:
                    apiVersion:
                      description: Group and version of the schedule.
                      type: string
                      pattern: ^spotschedules[.]5spot[.]finos[.]org/v[0-9][a-z0-9]{0,62}$
                      maxLength: 253
                      x-kubernetes-validations:
                      - rule: self.startsWith('spotschedules.5spot.finos.org/')
                        message: the group must be spotschedules.5spot.finos.org
                    kind:
                      description: Kind of the schedule.
                      type: string
                      pattern: ^[A-Z][A-Za-z0-9]{0,62}$
                      minLength: 1
                      maxLength: 63
                    name:
                      description: Name of the schedule.
                      type: string
                      pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                  required:
                  - apiVersion
                  - kind
                  - name
                minItems: 1
                maxItems: 1
              firstOf:
                description: The answer of the first of these schedules that does not abstain.
                type: array
                items:
                  description: A schedule in the same namespace.
                  type: object
                  properties:
                    apiVersion:
                      description: Group and version of the schedule.
                      type: string
                      pattern: ^spotschedules[.]5spot[.]finos[.]org/v[0-9][a-z0-9]{0,62}$
                      maxLength: 253
                      x-kubernetes-validations:
                      - rule: self.startsWith('spotschedules.5spot.finos.org/')
                        message: the group must be spotschedules.5spot.finos.org
                    kind:
                      description: Kind of the schedule.
                      type: string
                      pattern: ^[A-Z][A-Za-z0-9]{0,62}$
                      minLength: 1
                      maxLength: 63
                    name:
                      description: Name of the schedule.
                      type: string
                      pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$
                      minLength: 1
                      maxLength: 253
                  required:
                  - apiVersion
                  - kind
                  - name
                minItems: 1
                maxItems: 32
            x-kubernetes-validations:
            - rule: '[has(self.allOf), has(self.anyOf), has(self.not), has(self.firstOf)].filter(given, given).size() == 1'
              message: write exactly one of allOf, anyOf, not, firstOf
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
