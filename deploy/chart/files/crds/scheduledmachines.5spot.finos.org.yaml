# Made from the models by `5spot crds`; change them (core/api/) and run `make generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: scheduledmachines.5spot.finos.org
  labels:
    clusterctl.cluster.x-k8s.io: ''
    clusterctl.cluster.x-k8s.io/move-hierarchy: ''
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: 5spot.finos.org
  scope: Namespaced
  names:
    plural: scheduledmachines
    singular: scheduledmachine
    kind: ScheduledMachine
    listKind: ScheduledMachineList
    shortNames:
    - sm
    categories:
    - fivespot
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Ready
      type: boolean
      jsonPath: .status.ready
    - name: InSchedule
      type: boolean
      jsonPath: .status.inSchedule
    - name: Enabled
      type: boolean
      jsonPath: .spec.enabled
    - name: Schedule
      type: string
      jsonPath: .spec.schedule.kind
    - name: Reason
      type: string
      jsonPath: .status.decidedBy
    - name: Next
      type: string
      jsonPath: .status.nextTransition
    - name: KillSwitch
      type: boolean
      jsonPath: .spec.killSwitch
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: ScheduleName
      type: string
      jsonPath: .spec.schedule.name
      priority: 1
    - name: Node
      type: string
      jsonPath: .status.nodeRef.name
      priority: 1
    - name: AsWanted
      type: string
      jsonPath: .status.conditions[?(@.type=="AsWanted")].status
    schema:
      openAPIV3Schema:
        description: A physical machine that joins a cluster while its schedule is active, and leaves it afterwards.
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
              schedule:
                description: The schedule that says when this host is lent.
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
              enabled:
                description: false takes the machine out of its cluster, whatever its schedule says.
                type: boolean
                default: true
              node:
                description: 'Lend a plain Node, without Cluster API: 5-Spot opens and closes it by a taint.'
                type: object
                properties:
                  name:
                    description: Name of the Node.
                    type: string
                    pattern: ^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$
                    minLength: 1
                    maxLength: 253
                required:
                - name
              clusterName:
                description: Name of the Cluster that the machine joins. It cannot change while a Machine exists.
                type: string
                pattern: ^[A-Za-z0-9][A-Za-z0-9._-]*$
                minLength: 1
                maxLength: 63
              bootstrapSpec:
                description: The bootstrap object to create, such as a K0sWorkerConfig. It turns the host into a Node.
                type: object
                properties:
                  apiVersion:
                    description: Group and version.
                    type: string
                    pattern: ^(bootstrap[.]cluster[.]x-k8s[.]io|k0smotron[.]io)/v[0-9][a-z0-9]{0,62}$
                    maxLength: 253
                  kind:
                    description: Kind of the object.
                    type: string
                    pattern: ^[A-Z][A-Za-z0-9]{0,62}$
                    minLength: 1
                    maxLength: 63
                  metadata:
                    description: Labels and annotations. Name and namespace are those of the ScheduledMachine.
                    type: object
                    properties:
                      labels:
                        description: Labels.
                        type: object
                        additionalProperties:
                          type: string
                          pattern: ^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$
                          maxLength: 63
                        maxProperties: 64
                        x-kubernetes-validations:
                        - rule: self.all(key, key in ['5spot.finos.org/scheduled-by', 'kubernetes.io/description', 'cluster.x-k8s.io/watch-filter', 'cluster.x-k8s.io/skip-remediation'] || !key.matches('^(5spot[.]finos[.]org/.*|kubernetes[.]io/.*|node-role[.]kubernetes[.]io/control-plane|node-role[.]kubernetes[.]io/master|k8s[.]io/.*|cluster[.]x-k8s[.]io/.*|.*[.]hook[.]machine[.]cluster[.]x-k8s[.]io/.*|.*[.]internal[.]cluster[.]x-k8s[.]io/.*|clusterctl[.]cluster[.]x-k8s[.]io/delete-for-move)$'))
                          message: 'use no reserved key: 5spot.finos.org/*, kubernetes.io/*, node-role.kubernetes.io/control-plane, node-role.kubernetes.io/master, k8s.io/*, cluster.x-k8s.io/*, *.hook.machine.cluster.x-k8s.io/*, *.internal.cluster.x-k8s.io/*, clusterctl.cluster.x-k8s.io/delete-for-move (allowed: 5spot.finos.org/scheduled-by, kubernetes.io/description, cluster.x-k8s.io/watch-filter, cluster.x-k8s.io/skip-remediation)'
                        - rule: self.all(key, key.indexOf('/') <= 253 && key.matches('^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$'))
                          message: 'every key must be a qualified name: write a qualified name such as example.com/role: an optional DNS prefix, ''/'', and at most 63 letters, digits, ''-'', ''_'' or ''.'', with a letter or digit at both ends'
                      annotations:
                        description: Annotations.
                        type: object
                        additionalProperties:
                          type: string
                          maxLength: 8192
                        maxProperties: 64
                        x-kubernetes-validations:
                        - rule: self.all(key, key in ['5spot.finos.org/scheduled-by', 'kubernetes.io/description', 'cluster.x-k8s.io/watch-filter', 'cluster.x-k8s.io/skip-remediation'] || !key.matches('^(5spot[.]finos[.]org/.*|kubernetes[.]io/.*|node-role[.]kubernetes[.]io/control-plane|node-role[.]kubernetes[.]io/master|k8s[.]io/.*|cluster[.]x-k8s[.]io/.*|.*[.]hook[.]machine[.]cluster[.]x-k8s[.]io/.*|.*[.]internal[.]cluster[.]x-k8s[.]io/.*|clusterctl[.]cluster[.]x-k8s[.]io/delete-for-move)$'))
                          message: 'use no reserved key: 5spot.finos.org/*, kubernetes.io/*, node-role.kubernetes.io/control-plane, node-role.kubernetes.io/master, k8s.io/*, cluster.x-k8s.io/*, *.hook.machine.cluster.x-k8s.io/*, *.internal.cluster.x-k8s.io/*, clusterctl.cluster.x-k8s.io/delete-for-move (allowed: 5spot.finos.org/scheduled-by, kubernetes.io/description, cluster.x-k8s.io/watch-filter, cluster.x-k8s.io/skip-remediation)'
                        - rule: self.all(key, key.indexOf('/') <= 253 && key.matches('^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$'))
                          message: 'every key must be a qualified name: write a qualified name such as example.com/role: an optional DNS prefix, ''/'', and at most 63 letters, digits, ''-'', ''_'' or ''.'', with a letter or digit at both ends'
                      name:
                        description: Refused.
                        type: string
                        maxLength: 253
                      namespace:
                        description: Refused.
                        type: string
                        maxLength: 253
                    x-kubernetes-validations:
                    - rule: '!has(self.name)'
                      message: 'leave `name` out: it is the machine''s'
                      fieldPath: .name
                    - rule: '!has(self.__namespace__)'
                      message: 'leave `namespace` out: it is the machine''s'
                      fieldPath: .namespace
                  spec:
                    description: Copied into the created object. For k0smotron, the controller may add the start-up taint and clean-up commands.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                required:
                - apiVersion
                - kind
                - spec
              infrastructureSpec:
                description: The infrastructure object to create, such as a RemoteMachine. It describes the host.
                type: object
                properties:
                  apiVersion:
                    description: Group and version.
                    type: string
                    pattern: ^(infrastructure[.]cluster[.]x-k8s[.]io|k0smotron[.]io)/v[0-9][a-z0-9]{0,62}$
                    maxLength: 253
                  kind:
                    description: Kind of the object.
                    type: string
                    pattern: ^[A-Z][A-Za-z0-9]{0,62}$
                    minLength: 1
                    maxLength: 63
                  metadata:
                    description: Labels and annotations. Name and namespace are those of the ScheduledMachine.
                    type: object
                    properties:
                      labels:
                        description: Labels.
                        type: object
                        additionalProperties:
                          type: string
                          pattern: ^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$
                          maxLength: 63
                        maxProperties: 64
                        x-kubernetes-validations:
                        - rule: self.all(key, key in ['5spot.finos.org/scheduled-by', 'kubernetes.io/description', 'cluster.x-k8s.io/watch-filter', 'cluster.x-k8s.io/skip-remediation'] || !key.matches('^(5spot[.]finos[.]org/.*|kubernetes[.]io/.*|node-role[.]kubernetes[.]io/control-plane|node-role[.]kubernetes[.]io/master|k8s[.]io/.*|cluster[.]x-k8s[.]io/.*|.*[.]hook[.]machine[.]cluster[.]x-k8s[.]io/.*|.*[.]internal[.]cluster[.]x-k8s[.]io/.*|clusterctl[.]cluster[.]x-k8s[.]io/delete-for-move)$'))
                          message: 'use no reserved key: 5spot.finos.org/*, kubernetes.io/*, node-role.kubernetes.io/control-plane, node-role.kubernetes.io/master, k8s.io/*, cluster.x-k8s.io/*, *.hook.machine.cluster.x-k8s.io/*, *.internal.cluster.x-k8s.io/*, clusterctl.cluster.x-k8s.io/delete-for-move (allowed: 5spot.finos.org/scheduled-by, kubernetes.io/description, cluster.x-k8s.io/watch-filter, cluster.x-k8s.io/skip-remediation)'
                        - rule: self.all(key, key.indexOf('/') <= 253 && key.matches('^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$'))
                          message: 'every key must be a qualified name: write a qualified name such as example.com/role: an optional DNS prefix, ''/'', and at most 63 letters, digits, ''-'', ''_'' or ''.'', with a letter or digit at both ends'
                      annotations:
                        description: Annotations.
                        type: object
                        additionalProperties:
                          type: string
                          maxLength: 8192
                        maxProperties: 64
                        x-kubernetes-validations:
                        - rule: self.all(key, key in ['5spot.finos.org/scheduled-by', 'kubernetes.io/description', 'cluster.x-k8s.io/watch-filter', 'cluster.x-k8s.io/skip-remediation'] || !key.matches('^(5spot[.]finos[.]org/.*|kubernetes[.]io/.*|node-role[.]kubernetes[.]io/control-plane|node-role[.]kubernetes[.]io/master|k8s[.]io/.*|cluster[.]x-k8s[.]io/.*|.*[.]hook[.]machine[.]cluster[.]x-k8s[.]io/.*|.*[.]internal[.]cluster[.]x-k8s[.]io/.*|clusterctl[.]cluster[.]x-k8s[.]io/delete-for-move)$'))
                          message: 'use no reserved key: 5spot.finos.org/*, kubernetes.io/*, node-role.kubernetes.io/control-plane, node-role.kubernetes.io/master, k8s.io/*, cluster.x-k8s.io/*, *.hook.machine.cluster.x-k8s.io/*, *.internal.cluster.x-k8s.io/*, clusterctl.cluster.x-k8s.io/delete-for-move (allowed: 5spot.finos.org/scheduled-by, kubernetes.io/description, cluster.x-k8s.io/watch-filter, cluster.x-k8s.io/skip-remediation)'
                        - rule: self.all(key, key.indexOf('/') <= 253 && key.matches('^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$'))
                          message: 'every key must be a qualified name: write a qualified name such as example.com/role: an optional DNS prefix, ''/'', and at most 63 letters, digits, ''-'', ''_'' or ''.'', with a letter or digit at both ends'
                      name:
                        description: Refused.
                        type: string
                        maxLength: 253
                      namespace:
                        description: Refused.
                        type: string
                        maxLength: 253
                    x-kubernetes-validations:
                    - rule: '!has(self.name)'
                      message: 'leave `name` out: it is the machine''s'
                      fieldPath: .name
                    - rule: '!has(self.__namespace__)'
                      message: 'leave `namespace` out: it is the machine''s'
                      fieldPath: .namespace
                  spec:
                    description: Copied into the created object. For k0smotron, the controller may add the start-up taint and clean-up commands.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                required:
                - apiVersion
                - kind
                - spec
              machineTemplate:
                description: Labels and annotations of the CAPI Machine.
                type: object
                properties:
                  labels:
                    description: Labels.
                    type: object
                    additionalProperties:
                      type: string
                      pattern: ^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$
                      maxLength: 63
                    maxProperties: 64
                    x-kubernetes-validations:
                    - rule: self.all(key, key in ['5spot.finos.org/scheduled-by', 'kubernetes.io/description', 'cluster.x-k8s.io/watch-filter', 'cluster.x-k8s.io/skip-remediation'] || !key.matches('^(5spot[.]finos[.]org/.*|kubernetes[.]io/.*|node-role[.]kubernetes[.]io/control-plane|node-role[.]kubernetes[.]io/master|k8s[.]io/.*|cluster[.]x-k8s[.]io/.*|.*[.]hook[.]machine[.]cluster[.]x-k8s[.]io/.*|.*[.]internal[.]cluster[.]x-k8s[.]io/.*|clusterctl[.]cluster[.]x-k8s[.]io/delete-for-move)$'))
                      message: 'use no reserved key: 5spot.finos.org/*, kubernetes.io/*, node-role.kubernetes.io/control-plane, node-role.kubernetes.io/master, k8s.io/*, cluster.x-k8s.io/*, *.hook.machine.cluster.x-k8s.io/*, *.internal.cluster.x-k8s.io/*, clusterctl.cluster.x-k8s.io/delete-for-move (allowed: 5spot.finos.org/scheduled-by, kubernetes.io/description, cluster.x-k8s.io/watch-filter, cluster.x-k8s.io/skip-remediation)'
                    - rule: self.all(key, key.indexOf('/') <= 253 && key.matches('^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$'))
                      message: 'every key must be a qualified name: write a qualified name such as example.com/role: an optional DNS prefix, ''/'', and at most 63 letters, digits, ''-'', ''_'' or ''.'', with a letter or digit at both ends'
                  annotations:
                    description: Annotations.
                    type: object
                    additionalProperties:
                      type: string
                      maxLength: 8192
                    maxProperties: 64
                    x-kubernetes-validations:
                    - rule: self.all(key, key in ['5spot.finos.org/scheduled-by', 'kubernetes.io/description', 'cluster.x-k8s.io/watch-filter', 'cluster.x-k8s.io/skip-remediation'] || !key.matches('^(5spot[.]finos[.]org/.*|kubernetes[.]io/.*|node-role[.]kubernetes[.]io/control-plane|node-role[.]kubernetes[.]io/master|k8s[.]io/.*|cluster[.]x-k8s[.]io/.*|.*[.]hook[.]machine[.]cluster[.]x-k8s[.]io/.*|.*[.]internal[.]cluster[.]x-k8s[.]io/.*|clusterctl[.]cluster[.]x-k8s[.]io/delete-for-move)$'))
                      message: 'use no reserved key: 5spot.finos.org/*, kubernetes.io/*, node-role.kubernetes.io/control-plane, node-role.kubernetes.io/master, k8s.io/*, cluster.x-k8s.io/*, *.hook.machine.cluster.x-k8s.io/*, *.internal.cluster.x-k8s.io/*, clusterctl.cluster.x-k8s.io/delete-for-move (allowed: 5spot.finos.org/scheduled-by, kubernetes.io/description, cluster.x-k8s.io/watch-filter, cluster.x-k8s.io/skip-remediation)'
                    - rule: self.all(key, key.indexOf('/') <= 253 && key.matches('^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$'))
                      message: 'every key must be a qualified name: write a qualified name such as example.com/role: an optional DNS prefix, ''/'', and at most 63 letters, digits, ''-'', ''_'' or ''.'', with a letter or digit at both ends'
              version:
                description: Kubernetes version of the Node, copied to Machine.spec.version.
                type: string
                minLength: 1
                maxLength: 256
              failureDomain:
                description: Copied to Machine.spec.failureDomain.
                type: string
                minLength: 1
                maxLength: 256
              priority:
                description: If many machines wait to join or to be drained, those with a higher priority go first.
                type: integer
                minimum: 0
                maximum: 255
                default: 50
              gracefulShutdownTimeout:
                description: Longest time of a graceful removal. After that, the host goes back even if its Node is not drained, unless onDrainTimeout is Hold.
                type: string
                pattern: ^[0-9]{1,8}[smh]$
                maxLength: 9
                x-kubernetes-validations:
                - rule: '!self.matches(''^[0-9]{1,8}[smh]$'') || duration(self) <= duration(''24h'')'
                  message: write a whole number and one of s, m, h, at most 24h, such as 90s, 5m or 2h
                default: 5m
              nodeDrainTimeout:
                description: Longest time of the drain. A shorter gracefulShutdownTimeout ends it earlier.
                type: string
                pattern: ^[0-9]{1,8}[smh]$
                maxLength: 9
                x-kubernetes-validations:
                - rule: '!self.matches(''^[0-9]{1,8}[smh]$'') || duration(self) <= duration(''24h'')'
                  message: write a whole number and one of s, m, h, at most 24h, such as 90s, 5m or 2h
                default: 5m
              onDrainTimeout:
                description: 'After nodeDrainTimeout, if pods are left: end them and give the host back (Force), or wait (Hold).'
                type: string
                enum:
                - Force
                - Hold
                default: Force
              killSwitch:
                description: true gives the host back at once, without a drain, whatever else is set.
                type: boolean
                default: false
              killIfCommands:
                description: Programs of the owner. When one of them starts, the machine leaves the cluster at once. An entry is a name, a path or a part of a command line. A name also matches in another case, and with a version or a short ending. An entry may begin with `exact:`, `nocase:` or `except:`.
                type: array
                items:
                  type: string
                  pattern: '[^\t\n\v\f\r ]'
                  minLength: 1
                  maxLength: 256
                maxItems: 100
              reclaim:
                description: If set, `5spot reclaim` works for this machine, even without killIfCommands.
                type: object
                properties:
                  rejoinAfter:
                    description: How long a reclaimed machine stays out of its cluster. Each repeated reclaim doubles this time, up to 24h. Without this field, `rejoin` or `awayFor`, it stays out until a user releases it.
                    type: string
                    pattern: ^[0-9]{1,8}[smh]$
                    maxLength: 9
                    x-kubernetes-validations:
                    - rule: '!self.matches(''^[0-9]{1,8}[smh]$'') || duration(self) <= duration(''24h'')'
                      message: write a whole number and one of s, m, h, at most 24h, such as 90s, 5m or 2h
                  rejoin:
                    description: 'NextWindow: a reclaimed machine joins again when its schedule turns active after at least an hour of being inactive.'
                    type: string
                    enum:
                    - NextWindow
                  ownerFirst:
                    description: 'true: while the host is lent, its own processes get processor time, disk and memory before the pods. Needs killIfCommands, onUnlock or onLoad. Default: true with any of these.'
                    type: boolean
                  requireAgent:
                    description: 'true: the Node takes no new pods while the condition AgentReady is not True. Needs killIfCommands, onUnlock or onLoad. Default: true with any of these, but a failure of keepAwake then keeps no pods away. With Cluster API, the kubelet has to register with the taint 5spot.finos.org/agent-not-ready:NoSchedule; the controller adds it to a K0sWorkerConfig.'
                    type: boolean
                  onUnlock:
                    description: 'true: when a person unlocks the screen or logs in at a desktop session, the machine leaves the cluster at once. The host needs logind. Like killIfCommands, this installs the node agent.'
                    type: boolean
                  onLoad:
                    description: When the owner's processes have used more than this many cores over 30 seconds, the machine leaves the cluster at once. Needs awayFor. Like killIfCommands, this installs the node agent.
                    type: string
                    pattern: ^([1-9][0-9]{0,5}m|[1-9][0-9]{0,2}([.][0-9]{1,3})?|0[.]0{0,2}[1-9][0-9]{0,2})$
                    maxLength: 8
                  awayFor:
                    description: 'The Node opens only when the owner has been away for this long: no program of killIfCommands has run, with onUnlock no desktop was unlocked, and with onLoad the load was low. That also ends the hold of such a reclaim. Less than 10s counts as 10s. Needs spec.node, and one of these three. Default: 5m with onUnlock on a plain Node; that ends a hold only without rejoin and rejoinAfter.'
                    type: string
                    pattern: ^[0-9]{1,8}[smh]$
                    maxLength: 9
                    x-kubernetes-validations:
                    - rule: '!self.matches(''^[0-9]{1,8}[smh]$'') || duration(self) <= duration(''24h'')'
                      message: write a whole number and one of s, m, h, at most 24h, such as 90s, 5m or 2h
                  keepAwake:
                    description: 'true: the host does not sleep from the beginning of a loan to the end of its drain, unless it runs on battery or its lid is closed. The host needs logind. Needs killIfCommands, onUnlock or onLoad.'
                    type: boolean
                  wakeUp:
                    description: 'true: a timer on the host ends its sleep in time for the next loan, and the host stays awake until its Node opens. Needs spec.node and keepAwake.'
                    type: boolean
                x-kubernetes-validations:
                - rule: '!(has(self.rejoin) && has(self.rejoinAfter))'
                  message: rejoin and rejoinAfter exclude each other; remove one of them
                  fieldPath: .rejoin
                - rule: '!(has(self.wakeUp) && self.wakeUp) || (has(self.keepAwake) && self.keepAwake)'
                  message: 'the host would fall asleep again under its pods; set keepAwake: true, or remove wakeUp'
                  fieldPath: .wakeUp
                - rule: '!has(self.onLoad) || has(self.awayFor)'
                  message: 'set awayFor, such as 10m: it says for how long the load has to be low before the next loan; without spec.node, remove onLoad'
                  fieldPath: .onLoad
              notice:
                description: This long before its announced end, the Node gets the taint 5spot.finos.org/leaving:NoSchedule. From its join, it has that end in the label 5spot.finos.org/leaves-at.
                type: string
                pattern: ^[0-9]{1,8}[smh]$
                maxLength: 9
                x-kubernetes-validations:
                - rule: '!self.matches(''^[0-9]{1,8}[smh]$'') || duration(self) <= duration(''24h'')'
                  message: write a whole number and one of s, m, h, at most 24h, such as 90s, 5m or 2h
              nodeTaints:
                description: Taints that the Node has while the machine is in the cluster; with `node`, all day.
                type: array
                items:
                  description: A taint of the Node. Key and effect identify it.
                  type: object
                  properties:
                    key:
                      description: Key of the taint, such as example.com/role.
                      type: string
                      pattern: ^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$
                      minLength: 1
                      maxLength: 317
                      x-kubernetes-validations:
                      - rule: self.indexOf('/') <= 253
                        message: write at most 253 characters before the '/'
                      - rule: '!self.matches(''^(5spot[.]finos[.]org/.*|kubernetes[.]io/.*|node-role[.]kubernetes[.]io/control-plane|node-role[.]kubernetes[.]io/master|node[.]kubernetes[.]io/.*|node[.]cloudprovider[.]kubernetes[.]io/.*|node[.]cluster[.]x-k8s[.]io/uninitialized|node[.]cluster[.]x-k8s[.]io/outdated-revision)$'')'
                        message: 'use no reserved key: 5spot.finos.org/*, kubernetes.io/*, node-role.kubernetes.io/control-plane, node-role.kubernetes.io/master, node.kubernetes.io/*, node.cloudprovider.kubernetes.io/*, node.cluster.x-k8s.io/uninitialized, node.cluster.x-k8s.io/outdated-revision'
                    value:
                      description: Value of the taint.
                      type: string
                      pattern: ^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$
                      maxLength: 63
                    effect:
                      description: NoSchedule, PreferNoSchedule or NoExecute.
                      type: string
                      enum:
                      - NoSchedule
                      - PreferNoSchedule
                      - NoExecute
                  required:
                  - key
                  - effect
                maxItems: 100
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - key
                - effect
              kubeconfigSecretRef:
                description: 'The Secret with the kubeconfig of the cluster that the machine joins. Default: key value of Secret <clusterName>-kubeconfig; with `node`, the controller''s own cluster.'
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
              kata:
                description: 'Refused: a field of finos/5-spot.'
                type: object
                properties:
                  kind:
                    description: ConfigMap or Secret.
                    type: string
                  name:
                    description: Its name.
                    type: string
                  namespace:
                    description: Its namespace.
                    type: string
                  key:
                    description: Its key.
                    type: string
                  restartService:
                    description: A unit of systemd.
                    type: string
                x-kubernetes-validations:
                - rule: 'false'
                  message: 5-Spot does not deliver this file; remove `kata`, and write /etc/k0s/containerd.d/kata.toml with `files` in bootstrapSpec.spec of kind K0sWorkerConfig
            required:
            - schedule
            x-kubernetes-validations:
            - rule: '!(has(self.reclaim) && has(self.reclaim.ownerFirst) && self.reclaim.ownerFirst) || (has(self.killIfCommands) && size(self.killIfCommands) > 0) || (has(self.reclaim.onUnlock) && self.reclaim.onUnlock) || (has(self.reclaim.onLoad))'
              message: ownerFirst needs the node agent; list the owner's programs in spec.killIfCommands, set spec.reclaim.onUnlock or spec.reclaim.onLoad, or remove ownerFirst
              fieldPath: .reclaim.ownerFirst
            - rule: '!(has(self.reclaim) && has(self.reclaim.requireAgent) && self.reclaim.requireAgent) || (has(self.killIfCommands) && size(self.killIfCommands) > 0) || (has(self.reclaim.onUnlock) && self.reclaim.onUnlock) || (has(self.reclaim.onLoad))'
              message: requireAgent needs the node agent; list the owner's programs in spec.killIfCommands, set spec.reclaim.onUnlock or spec.reclaim.onLoad, or remove requireAgent
              fieldPath: .reclaim.requireAgent
            - rule: '!(has(self.reclaim) && has(self.reclaim.keepAwake) && self.reclaim.keepAwake) || (has(self.killIfCommands) && size(self.killIfCommands) > 0) || (has(self.reclaim.onUnlock) && self.reclaim.onUnlock) || (has(self.reclaim.onLoad))'
              message: keepAwake needs the node agent; list the owner's programs in spec.killIfCommands, set spec.reclaim.onUnlock or spec.reclaim.onLoad, or remove keepAwake
              fieldPath: .reclaim.keepAwake
            - rule: '!(has(self.reclaim) && has(self.reclaim.awayFor)) || (has(self.killIfCommands) && size(self.killIfCommands) > 0) || (has(self.reclaim.onUnlock) && self.reclaim.onUnlock) || (has(self.reclaim.onLoad))'
              message: awayFor needs the node agent; list the owner's programs in spec.killIfCommands, set spec.reclaim.onUnlock or spec.reclaim.onLoad, or remove awayFor
              fieldPath: .reclaim.awayFor
            - rule: '!(has(self.reclaim) && has(self.reclaim.awayFor)) || has(self.node)'
              message: with Cluster API, no agent can report between two loans; lend the host with spec.node, or use spec.reclaim.rejoin instead of awayFor and onLoad
              fieldPath: .reclaim.awayFor
            - rule: '!(has(self.reclaim) && has(self.reclaim.wakeUp) && self.reclaim.wakeUp) || has(self.node)'
              message: with Cluster API, no agent can set a timer between two loans; lend the host with spec.node, or remove wakeUp
              fieldPath: .reclaim.wakeUp
            - rule: has(self.node) || has(self.clusterName)
              message: set clusterName; only a machine with spec.node has none
              fieldPath: .clusterName
              reason: FieldValueRequired
            - rule: has(self.node) || has(self.bootstrapSpec)
              message: set bootstrapSpec; only a machine with spec.node has none
              fieldPath: .bootstrapSpec
              reason: FieldValueRequired
            - rule: has(self.node) || has(self.infrastructureSpec)
              message: set infrastructureSpec; only a machine with spec.node has none
              fieldPath: .infrastructureSpec
              reason: FieldValueRequired
            - rule: '!(has(self.node) && has(self.clusterName))'
              message: clusterName is for Cluster API, and spec.node lends a Node without it; remove one of them
              fieldPath: .clusterName
            - rule: '!(has(self.node) && has(self.bootstrapSpec))'
              message: bootstrapSpec is for Cluster API, and spec.node lends a Node without it; remove one of them
              fieldPath: .bootstrapSpec
            - rule: '!(has(self.node) && has(self.infrastructureSpec))'
              message: infrastructureSpec is for Cluster API, and spec.node lends a Node without it; remove one of them
              fieldPath: .infrastructureSpec
            - rule: '!(has(self.node) && has(self.machineTemplate))'
              message: machineTemplate is for Cluster API, and spec.node lends a Node without it; remove one of them
              fieldPath: .machineTemplate
            - rule: '!(has(self.node) && has(self.version))'
              message: version is for Cluster API, and spec.node lends a Node without it; remove one of them
              fieldPath: .version
            - rule: '!(has(self.node) && has(self.failureDomain))'
              message: failureDomain is for Cluster API, and spec.node lends a Node without it; remove one of them
              fieldPath: .failureDomain
          status:
            description: The observed state.
            type: object
            properties:
              phase:
                description: Pending, Active, ShuttingDown, EmergencyRemove, Inactive, Disabled, Terminated or Error.
                type: string
              ready:
                description: Whether the phase is Active and the Node is Ready.
                type: boolean
              inSchedule:
                description: Whether the schedule wants the machine now.
                type: boolean
              message:
                description: An explanation for people.
                type: string
              observedGeneration:
                description: The generation of the spec that this status describes.
                type: integer
              decidedBy:
                description: The rule that decides whether the machine is wanted, such as Provider, Override or KillSwitch.
                type: string
              conditions:
                description: Conditions.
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
              machineRef:
                description: The CAPI Machine.
                type: object
                properties:
                  apiVersion:
                    description: Group and version.
                    type: string
                  kind:
                    description: Kind.
                    type: string
                  name:
                    description: Name.
                    type: string
                  uid:
                    description: Unique id.
                    type: string
              bootstrapRef:
                description: The bootstrap object.
                type: object
                properties:
                  apiVersion:
                    description: Group and version.
                    type: string
                  kind:
                    description: Kind.
                    type: string
                  name:
                    description: Name.
                    type: string
                  uid:
                    description: Unique id.
                    type: string
              infrastructureRef:
                description: The infrastructure object.
                type: object
                properties:
                  apiVersion:
                    description: Group and version.
                    type: string
                  kind:
                    description: Kind.
                    type: string
                  name:
                    description: Name.
                    type: string
                  uid:
                    description: Unique id.
                    type: string
              nodeRef:
                description: The Node.
                type: object
                properties:
                  apiVersion:
                    description: v1.
                    type: string
                  kind:
                    description: Node.
                    type: string
                  name:
                    description: Name.
                    type: string
                  uid:
                    description: Unique id.
                    type: string
                  cluster:
                    description: The Cluster in which it was found.
                    type: string
              lentSince:
                description: 'For `spec.node`: since when the Node is lent. Absent once it is closed and drained.'
                type: string
                pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                format: date-time
                maxLength: 35
              lastNode:
                description: The last Node of the machine. It shows whether a Node without a Machine is left over, and whether a plain Node that registers again is the same computer.
                type: object
                properties:
                  cluster:
                    description: The Cluster in which it was found.
                    type: string
                  name:
                    description: Name.
                    type: string
                  uid:
                    description: Unique id.
                    type: string
                  systemUUID:
                    description: status.nodeInfo.systemUUID.
                    type: string
              lastHost:
                description: Address and port of the host that Cluster API has last installed for this machine. After a failed installation, no other host is reset.
                type: string
              providerID:
                description: The Machine's provider id.
                type: string
              appliedNodeTaints:
                description: Taints that 5-Spot has set on the Node.
                type: array
                items:
                  description: A taint on a Node.
                  type: object
                  properties:
                    key:
                      description: Key.
                      type: string
                    value:
                      description: Value of the taint.
                      type: string
                    effect:
                      description: Effect.
                      type: string
              unreadyTaints:
                description: 'While a Node with pods is not Ready: its NoExecute taints `not-ready` and `unreachable` so far. They tell when Kubernetes will delete the pods.'
                type: array
                items:
                  description: A NoExecute taint that Kubernetes has set on a Node that is not Ready.
                  type: object
                  properties:
                    key:
                      description: Key.
                      type: string
                    addedAt:
                      description: When Kubernetes added it.
                      type: string
                      pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      format: date-time
                      maxLength: 35
              lastScheduledTime:
                description: When the CAPI Machine was last created, or the Node of `spec.node` was last lent.
                type: string
                pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                format: date-time
                maxLength: 35
              lastJoin:
                description: The last time that its host joined.
                type: object
                properties:
                  startedAt:
                    description: When the CAPI Machine was created.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  joinedAt:
                    description: When its Node was Ready.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
              failedJoins:
                description: How often the machine was created since then without joining.
                type: integer
              nextActivation:
                description: When the schedule becomes active next, as it announces.
                type: string
                pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                format: date-time
                maxLength: 35
              nextCleanup:
                description: When the schedule becomes inactive next, as it announces.
                type: string
                pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                format: date-time
                maxLength: 35
              nextTransition:
                description: 'When the machine will next be created or removed: at the end of an override, or when the schedule changes its answer. With `keptUntil`, it is empty unless the schedule is known to be active after that.'
                type: string
                pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                format: date-time
                maxLength: 35
              keptUntil:
                description: The end of the owner's `5spot-agent request --until`. It is also set during a hold.
                type: string
                pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                format: date-time
                maxLength: 35
              connectionKept:
                description: 'Only while ChildClusterReachable is not True: whether the controller still has a connection by which it gives the host back.'
                type: boolean
              returnDeadline:
                description: From when a host that should be leaving is reported as lent too long.
                type: string
                pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                format: date-time
                maxLength: 35
              spotSchedule:
                description: The schedule's answer.
                type: object
                properties:
                  resolved:
                    description: Whether the schedule could be read.
                    type: boolean
                  active:
                    description: The last answer that could be read.
                    type: boolean
                  reason:
                    description: Resolved, or why the answer could not be read.
                    type: string
                  message:
                    description: An explanation for people.
                    type: string
                  heldFrom:
                    description: The schedule (kind/name) that gave this answer.
                    type: string
                  lastTransitionTime:
                    description: When `active` last changed.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  ignoredAnswer:
                    description: The present answer of a schedule that changes it too often. Only true is ignored.
                    type: boolean
                  changedAt:
                    description: When the answer last changed without an announcement or an edit. At most three instants.
                    type: array
                    items:
                      type: string
                      pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      format: date-time
                      maxLength: 35
                  generation:
                    description: The schedule's `metadata.generation` when the answer changed.
                    type: integer
              specCheck:
                description: The dry run of the spec.
                type: object
                properties:
                  digest:
                    description: Identifies the parts of the spec that the objects are made of.
                    type: string
                  lenient:
                    description: true if these parts are unchanged since a release without this check. Unknown fields then only cause a warning.
                    type: boolean
                  reason:
                    description: The result, as in the condition SpecAccepted.
                    type: string
                  message:
                    description: What the API server has objected to.
                    type: string
                  checkedAt:
                    description: When a dry run that did not pass was made.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
              shutdown:
                description: A removal in progress.
                type: object
                properties:
                  startedAt:
                    description: When the time limits began to run.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  cause:
                    description: The rule that decided on the removal, as in `decidedBy`.
                    type: string
                  manner:
                    description: Graceful or Now.
                    type: string
                    enum:
                    - Graceful
                    - Now
                  drainDeadline:
                    description: When the drain times out.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  deadline:
                    description: When the removal times out.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  drainedAt:
                    description: When the Node was drained.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  cordoned:
                    description: Whether 5-Spot cordoned the Node.
                    type: boolean
                  remainingPods:
                    description: Number of pods that must still leave.
                    type: integer
                  blockedBy:
                    description: Pods that a PodDisruptionBudget or a webhook protects, with the budget or the webhook's text.
                    type: array
                    items:
                      type: string
              reclaim:
                description: An emergency reclaim.
                type: object
                properties:
                  state:
                    description: 'InProgress: the machine is leaving. Held: it is kept out of its cluster.'
                    type: string
                    enum:
                    - InProgress
                    - Held
                  reason:
                    description: The reason in the request.
                    type: string
                  requestedAt:
                    description: The time in the request, by the clock of the host.
                    type: string
                  observedAt:
                    description: When the controller noticed the request.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  receivedAt:
                    description: When the API server stored the request; only if the controller noticed it seconds later.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  podsDeletedAt:
                    description: When the first pods were deleted.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  runningPods:
                    description: 'Pods that the reclaim does not end: those of DaemonSets, static ones, and those that were terminating already. With Cluster API, the reset of the host ends them.'
                    type: array
                    items:
                      type: string
                  node:
                    description: The Node.
                    type: object
                    properties:
                      name:
                        description: Name.
                        type: string
                      uid:
                        description: Unique id.
                        type: string
                  history:
                    description: The last ten reclaims; fewer with --no-history.
                    type: array
                    items:
                      description: One reclaim that is over.
                      type: object
                      properties:
                        observedAt:
                          description: When the controller noticed the request.
                          type: string
                          pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          format: date-time
                          maxLength: 35
                        heldAt:
                          description: When the machine had left its cluster.
                          type: string
                          pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          format: date-time
                          maxLength: 35
                        reason:
                          description: The reason in the request.
                          type: string
                        repeats:
                          description: How often `rejoinAfter` is doubled for this reclaim, because it followed others.
                          type: integer
                  holdUntil:
                    description: When the machine may join again without a release.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  inactiveSince:
                    description: 'For `rejoin: NextWindow`: since when the schedule is inactive.'
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  windowOpenedAt:
                    description: 'For `rejoin: NextWindow`: when the window opened that ends the hold.'
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  ownerDoneAt:
                    description: 'For `awayFor` and `5spot-agent request --until`: when the owner no longer needed the host.'
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  staleClearedFor:
                    description: The uid of the CAPI Machine for which an outdated request was removed.
                    type: string
              provisioning:
                description: The creation of the machine, until its Node is Ready.
                type: object
                properties:
                  startedAt:
                    description: When the CAPI Machine was created.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  attempt:
                    description: How often a failed Machine was replaced.
                    type: integer
                  replacing:
                    description: The uid of the failed Machine that is to be replaced.
                    type: string
                  notBefore:
                    description: When it is replaced.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
              record:
                description: The last windows and months, for `5spot history`. It changes together with another field, and once after an outage or an upgrade.
                type: object
                properties:
                  countedUntil:
                    description: 'The end of the sums: when the status was last written.'
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  use:
                    description: 'The use since then: Lent, Joining, Owner, Administrator, Fault, Unknown, Unwatched or NotOffered.'
                    type: string
                  reason:
                    description: The reason of that fault.
                    type: string
                  offerChangesAt:
                    description: When the present window ends, or the next one begins, as far as that is announced.
                    type: string
                    pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    format: date-time
                    maxLength: 35
                  windows:
                    description: The last seven windows, the oldest first.
                    type: array
                    items:
                      description: A window or a month, and the seconds of each use in it. Only `unwatched` was not offered.
                      type: object
                      properties:
                        start:
                          description: Its beginning.
                          type: string
                          pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          format: date-time
                          maxLength: 35
                        end:
                          description: Its end; that of the present period is `countedUntil`.
                          type: string
                          pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          format: date-time
                          maxLength: 35
                        lent:
                          description: The Node was open, and could take pods.
                          type: integer
                        joining:
                          description: The host was on its way into the cluster.
                          type: integer
                        owner:
                          description: The owner had the host, or had requested it.
                          type: integer
                        administrator:
                          description: An override, a switch, a pause or a cordon kept the host out.
                          type: integer
                        faults:
                          description: Faults kept pods off the host.
                          type: array
                          items:
                            description: The time that one fault has taken.
                            type: object
                            properties:
                              reason:
                                description: The reason, as in a condition.
                                type: string
                              seconds:
                                description: Its time.
                                type: integer
                        unknown:
                          description: The host was offered, but no controller saw it.
                          type: integer
                        unwatched:
                          description: Without a controller or the schedule's answer, it is unknown whether the host was offered. A window with this time is a gap between two others.
                          type: integer
                      required:
                      - start
                      - end
                  months:
                    description: The last month and this one, in UTC.
                    type: array
                    items:
                      description: A window or a month, and the seconds of each use in it. Only `unwatched` was not offered.
                      type: object
                      properties:
                        start:
                          description: Its beginning.
                          type: string
                          pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          format: date-time
                          maxLength: 35
                        end:
                          description: Its end; that of the present period is `countedUntil`.
                          type: string
                          pattern: ^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          format: date-time
                          maxLength: 35
                        lent:
                          description: The Node was open, and could take pods.
                          type: integer
                        joining:
                          description: The host was on its way into the cluster.
                          type: integer
                        owner:
                          description: The owner had the host, or had requested it.
                          type: integer
                        administrator:
                          description: An override, a switch, a pause or a cordon kept the host out.
                          type: integer
                        faults:
                          description: Faults kept pods off the host.
                          type: array
                          items:
                            description: The time that one fault has taken.
                            type: object
                            properties:
                              reason:
                                description: The reason, as in a condition.
                                type: string
                              seconds:
                                description: Its time.
                                type: integer
                        unknown:
                          description: The host was offered, but no controller saw it.
                          type: integer
                        unwatched:
                          description: Without a controller or the schedule's answer, it is unknown whether the host was offered. A window with this time is a gap between two others.
                          type: integer
                      required:
                      - start
                      - end
                required:
                - countedUntil
                - use
              lastSize:
                description: The host's size in its last loan, for `5spot history` and `5spot pool`. It changes together with another field, and if a lent Node reports other cores or GPUs.
                type: object
                properties:
                  millicores:
                    description: Its cores, in thousandths.
                    type: integer
                  memoryBytes:
                    description: Its memory.
                    type: integer
                  gpus:
                    description: Its GPUs.
                    type: integer
        required:
        - spec
        x-kubernetes-validations:
        - rule: size(self.metadata.name) <= 63
          message: 'choose a name of at most 63 characters: it becomes a label value'
          fieldPath: .metadata.name
        - rule: '!(has(oldSelf.status) && has(oldSelf.status.machineRef)) || (has(self.spec.clusterName) == has(oldSelf.spec.clusterName) && (!has(self.spec.clusterName) || self.spec.clusterName == oldSelf.spec.clusterName))'
          message: 'spec.clusterName: delete the machine first, or wait until no machine exists: this field cannot change while one does'
          fieldPath: .spec.clusterName
        - rule: '!(has(oldSelf.status) && has(oldSelf.status.machineRef)) || (has(self.spec.kubeconfigSecretRef) == has(oldSelf.spec.kubeconfigSecretRef) && (!has(self.spec.kubeconfigSecretRef) || self.spec.kubeconfigSecretRef == oldSelf.spec.kubeconfigSecretRef))'
          message: 'spec.kubeconfigSecretRef: delete the machine first, or wait until no machine exists: this field cannot change while one does'
          fieldPath: .spec.kubeconfigSecretRef
        - rule: '!(has(self.spec.node) || has(oldSelf.spec.node)) || (has(self.spec.node) == has(oldSelf.spec.node) && (!has(self.spec.node) || self.spec.node == oldSelf.spec.node))'
          message: 'spec.node: delete the machine and create it again: with spec.node, it cannot change'
          fieldPath: .spec.node
        - rule: '!(has(self.spec.node) || has(oldSelf.spec.node)) || (has(self.spec.kubeconfigSecretRef) == has(oldSelf.spec.kubeconfigSecretRef) && (!has(self.spec.kubeconfigSecretRef) || self.spec.kubeconfigSecretRef == oldSelf.spec.kubeconfigSecretRef))'
          message: 'spec.kubeconfigSecretRef: delete the machine and create it again: with spec.node, it cannot change'
          fieldPath: .spec.kubeconfigSecretRef
