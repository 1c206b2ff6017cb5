# Made from the models by `5spot crds`; change them (core/api/) and run `make generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: capitalmarketsschedules.spotschedules.5spot.finos.org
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
    plural: capitalmarketsschedules
    singular: capitalmarketsschedule
    kind: CapitalMarketsSchedule
    listKind: CapitalMarketsScheduleList
    shortNames:
    - cms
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
    - name: Timezone
      type: string
      jsonPath: .spec.timezone
    - name: NextTransition
      type: string
      jsonPath: .status.nextTransitionTime
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        description: Active in a market's sessions; if `5spot calendar --during closed` has made it, between them.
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
              timezone:
                description: IANA name of the time zone, such as Europe/London.
                type: string
                pattern: ^[A-Za-z0-9_+/-]+$
                minLength: 1
                maxLength: 64
                default: UTC
              windows:
                description: Windows with exact minutes. They replace the fields with whole hours.
                type: array
                items:
                  description: Opening hours on some days of the week, in local time.
                  type: object
                  properties:
                    start:
                      description: Start, 00:00 to 23:59.
                      type: string
                      pattern: ^([01][0-9]|2[0-3]):[0-5][0-9]$
                      maxLength: 5
                    end:
                      description: End, 00:00 to 24:00. If it is not later than the start, the window ends on the next day.
                      type: string
                      pattern: ^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$
                      maxLength: 5
                    startDay:
                      description: -1 if the window starts on the evening before its date.
                      type: integer
                      minimum: -1
                      maximum: 0
                      default: 0
                    days:
                      description: The days of the week, such as mon-fri.
                      type: array
                      items:
                        type: string
                        pattern: ^[\t\n\v\f\r ]*(mon|tue|wed|thu|fri|sat|sun)[\t\n\v\f\r ]*(-[\t\n\v\f\r ]*(mon|tue|wed|thu|fri|sat|sun)[\t\n\v\f\r ]*)?(,[\t\n\v\f\r ]*(mon|tue|wed|thu|fri|sat|sun)[\t\n\v\f\r ]*(-[\t\n\v\f\r ]*(mon|tue|wed|thu|fri|sat|sun)[\t\n\v\f\r ]*)?)*$
                        minLength: 1
                        maxLength: 256
                      maxItems: 100
                  required:
                  - start
                  - end
                  - days
                maxItems: 1000
              holidays:
                description: Dates on which no window starts. The night before lasts until its end. A range is written a/b.
                type: array
                items:
                  type: string
                  pattern: ^(([0-9]{3}[1-9]|[0-9]{2}[1-9]0|[0-9][1-9]00|[1-9]000)-((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])|(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))|([0-9]{2}(0[48]|[2468][048]|[13579][26])|(0[48]|[2468][048]|[13579][26])00)-02-29)(/(([0-9]{3}[1-9]|[0-9]{2}[1-9]0|[0-9][1-9]00|[1-9]000)-((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])|(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))|([0-9]{2}(0[48]|[2468][048]|[13579][26])|(0[48]|[2468][048]|[13579][26])00)-02-29))?$
                  maxLength: 21
                  x-kubernetes-validations:
                  - rule: size(self) < 21 || self.substring(0, 10) <= self.substring(11)
                    message: 'the range runs backwards: write the earlier date first'
                maxItems: 1000
              overrides:
                description: Dates with other windows. On a holiday, the override wins, unless the holiday of a TimeBasedSpotSchedule has fewer days.
                type: array
                items:
                  description: Dates with other windows, or on which the usual windows start later or end earlier.
                  type: object
                  properties:
                    dates:
                      description: Dates and ranges of dates, both ends included.
                      type: array
                      items:
                        type: string
                        pattern: ^(([0-9]{3}[1-9]|[0-9]{2}[1-9]0|[0-9][1-9]00|[1-9]000)-((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])|(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))|([0-9]{2}(0[48]|[2468][048]|[13579][26])|(0[48]|[2468][048]|[13579][26])00)-02-29)(/(([0-9]{3}[1-9]|[0-9]{2}[1-9]0|[0-9][1-9]00|[1-9]000)-((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])|(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))|([0-9]{2}(0[48]|[2468][048]|[13579][26])|(0[48]|[2468][048]|[13579][26])00)-02-29))?$
                        maxLength: 21
                        x-kubernetes-validations:
                        - rule: size(self) < 21 || self.substring(0, 10) <= self.substring(11)
                          message: 'the range runs backwards: write the earlier date first'
                      minItems: 1
                      maxItems: 300
                    name:
                      description: A name for people.
                      type: string
                      maxLength: 253
                    open:
                      description: The windows of these dates start no earlier than this local time.
                      type: string
                      pattern: ^([01][0-9]|2[0-3]):[0-5][0-9]$
                      maxLength: 5
                    close:
                      description: The windows of these dates end no later than this local time.
                      type: string
                      pattern: ^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$
                      maxLength: 5
                    windows:
                      description: Windows that replace the usual ones. With an empty list, no window starts on these dates.
                      type: array
                      items:
                        description: Opening hours on the dates of an override.
                        type: object
                        properties:
                          start:
                            description: Start, 00:00 to 23:59.
                            type: string
                            pattern: ^([01][0-9]|2[0-3]):[0-5][0-9]$
                            maxLength: 5
                          end:
                            description: End, 00:00 to 24:00. If it is not later than the start, the window ends on the next day.
                            type: string
                            pattern: ^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$
                            maxLength: 5
                          startDay:
                            description: -1 if the window starts on the evening before its date.
                            type: integer
                            minimum: -1
                            maximum: 0
                            default: 0
                        required:
                        - start
                        - end
                      maxItems: 100
                  required:
                  - dates
                maxItems: 1000
              validFrom:
                description: First date whose windows count.
                type: string
                pattern: ^(([0-9]{3}[1-9]|[0-9]{2}[1-9]0|[0-9][1-9]00|[1-9]000)-((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])|(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))|([0-9]{2}(0[48]|[2468][048]|[13579][26])|(0[48]|[2468][048]|[13579][26])00)-02-29)$
                maxLength: 10
              validThrough:
                description: Last date whose windows count. Its night lasts until its end.
                type: string
                pattern: ^(([0-9]{3}[1-9]|[0-9]{2}[1-9]0|[0-9][1-9]00|[1-9]000)-((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])|(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))|([0-9]{2}(0[48]|[2468][048]|[13579][26])|(0[48]|[2468][048]|[13579][26])00)-02-29)$
                maxLength: 10
              sessions:
                description: Trading hours. The schedule is active in any of them.
                type: array
                items:
                  description: Hours of a trading day.
                  type: object
                  properties:
                    daysOfWeek:
                      description: Days of the week, such as mon-fri.
                      type: array
                      items:
                        type: string
                        pattern: ^[\t\n\v\f\r ]*(mon|tue|wed|thu|fri|sat|sun)[\t\n\v\f\r ]*(-[\t\n\v\f\r ]*(mon|tue|wed|thu|fri|sat|sun)[\t\n\v\f\r ]*)?(,[\t\n\v\f\r ]*(mon|tue|wed|thu|fri|sat|sun)[\t\n\v\f\r ]*(-[\t\n\v\f\r ]*(mon|tue|wed|thu|fri|sat|sun)[\t\n\v\f\r ]*)?)*$
                        minLength: 1
                        maxLength: 256
                      maxItems: 100
                    hoursOfDay:
                      description: Hours, such as 9-17. The last hour is included.
                      type: array
                      items:
                        type: string
                        pattern: ^[\t\n\v\f\r ]*\+?0*([0-9]|1[0-9]|2[0-3])[\t\n\v\f\r ]*(-[\t\n\v\f\r ]*\+?0*([0-9]|1[0-9]|2[0-3])[\t\n\v\f\r ]*)?(,[\t\n\v\f\r ]*\+?0*([0-9]|1[0-9]|2[0-3])[\t\n\v\f\r ]*(-[\t\n\v\f\r ]*\+?0*([0-9]|1[0-9]|2[0-3])[\t\n\v\f\r ]*)?)*$
                        minLength: 1
                        maxLength: 256
                      maxItems: 100
                  required:
                  - daysOfWeek
                  - hoursOfDay
                maxItems: 1000
              earlyCloses:
                description: Dates on which trading ends early.
                type: array
                items:
                  description: A date on which trading ends early.
                  type: object
                  properties:
                    date:
                      description: The date.
                      type: string
                      pattern: ^(([0-9]{3}[1-9]|[0-9]{2}[1-9]0|[0-9][1-9]00|[1-9]000)-((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])|(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))|([0-9]{2}(0[48]|[2468][048]|[13579][26])|(0[48]|[2468][048]|[13579][26])00)-02-29)$
                      maxLength: 10
                    closeHour:
                      description: The last hour. At 12, the market closes at 13:00.
                      type: integer
                      minimum: 0
                      maximum: 23
                  required:
                  - date
                  - closeHour
                maxItems: 1000
            x-kubernetes-validations:
            - rule: has(self.windows) || has(self.sessions)
              message: write sessions, or windows
            - rule: '!has(self.validFrom) || !has(self.validThrough) || self.validFrom <= self.validThrough'
              message: validFrom must not be after validThrough
              fieldPath: .validFrom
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
