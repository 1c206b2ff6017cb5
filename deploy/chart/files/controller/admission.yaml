# Schedules decide which machines join a cluster, so machines may refer to schedules of one API group only. The CRD says the same; this policy
# also holds where the CRD is another one. Kubernetes 1.30 or later.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: 5spot-schedule-group
spec:
  failurePolicy: Fail
  # All policies spell out the defaults of this field. Otherwise Helm 4 reports a conflict when it takes over what kubectl has applied.
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups: [5spot.finos.org]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE]
      resources: [scheduledmachines]
      scope: "*"
  matchConditions:
  # A machine that has such a schedule already can still be killed, disabled, released and deleted.
  - name: schedule-changes
    expression: >-
      !has(object.metadata.deletionTimestamp)
        && (oldObject == null || object.spec.?schedule.?apiVersion != oldObject.spec.?schedule.?apiVersion)
  validations:
  - expression: >-
      object.spec.?schedule.?apiVersion.orValue('').startsWith('spotschedules.5spot.finos.org/')
    messageExpression: >-
      'spec.schedule.apiVersion ' + object.spec.?schedule.?apiVersion.orValue('(none)')
        + ' is refused: write spotschedules.5spot.finos.org/v1alpha1'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: 5spot-schedule-group
spec:
  policyName: 5spot-schedule-group
  validationActions: [Deny]
---
# The controller creates a machine's three objects, and reads its kubeconfig, with its own permissions. A user who specifies them needs these, too.
# For the objects, the verb embed suffices. Only this policy reads it, so such a user gets only the objects that the controller accepts.
# A machine with spec.node has no such objects. The consent label of its Node decides which namespace may lend it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: 5spot-embedded-objects
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups: [5spot.finos.org]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE]
      resources: [scheduledmachines]
      scope: "*"
  matchConditions:
  # Everybody who may change a machine can still kill, disable, release and delete it.
  - name: embedded-objects-change
    expression: >-
      !has(object.metadata.deletionTimestamp)
        && (oldObject == null || object.spec.?bootstrapSpec != oldObject.spec.?bootstrapSpec
          || object.spec.?infrastructureSpec != oldObject.spec.?infrastructureSpec
          || object.spec.?clusterName != oldObject.spec.?clusterName
          || object.spec.?kubeconfigSecretRef != oldObject.spec.?kubeconfigSecretRef
          || object.spec.?machineTemplate != oldObject.spec.?machineTemplate
          || object.spec.?version != oldObject.spec.?version
          || object.spec.?failureDomain != oldObject.spec.?failureDomain)
  variables:
  - name: embedded
    expression: >-
      [object.spec.?bootstrapSpec, object.spec.?infrastructureSpec].filter(found, found.hasValue()).map(found, found.value())
  # CEL cannot look up the resource of a kind. These are the rules of English, which all providers of Cluster API follow.
  - name: resources
    expression: >-
      variables.embedded.map(found, [found.apiVersion.split('/')[0], found.kind.lowerAscii()]).map(found, [found[0],
        found[1].matches('[^aeiou]y$') ? found[1].substring(0, size(found[1]) - 1) + 'ies'
          : found[1].matches('(s|x|ch|sh)$') ? found[1] + 'es' : found[1] + 's'])
  # The controller does not check a template, and a MachineDeployment could make objects from it.
  - name: needs
    expression: >-
      variables.resources.map(found, {'group': found[0], 'resource': found[1], 'verbs': found[1].endsWith('templates') ? 'create' : 'embed or create'})
  - name: bootstrap
    expression: variables.needs[0]
  - name: infrastructure
    expression: variables.needs[size(variables.needs) - 1]
  # The cost limit of one expression allows only two checks, so each object has its own.
  validations:
  - expression: >-
      !has(object.spec.bootstrapSpec) || variables.bootstrap.verbs.split(' or ').exists(verb,
        authorizer.group(variables.bootstrap.group).resource(variables.bootstrap.resource).namespace(request.namespace).check(verb).allowed())
    reason: Forbidden
    messageExpression: >-
      request.userInfo.username + ' needs the verb ' + variables.bootstrap.verbs + ' for ' + variables.bootstrap.resource + '.' + variables.bootstrap.group
        + ' in namespace ' + request.namespace + ', because spec.bootstrapSpec has this kind'
  - expression: >-
      !has(object.spec.infrastructureSpec) || variables.infrastructure.verbs.split(' or ').exists(verb,
        authorizer.group(variables.infrastructure.group).resource(variables.infrastructure.resource).namespace(request.namespace).check(verb).allowed())
    reason: Forbidden
    messageExpression: >-
      request.userInfo.username + ' needs the verb ' + variables.infrastructure.verbs + ' for ' + variables.infrastructure.resource + '.' + variables.infrastructure.group
        + ' in namespace ' + request.namespace + ', because spec.infrastructureSpec has this kind'
  - expression: >-
      has(object.spec.node) || ['embed', 'create'].exists(verb,
        authorizer.group('cluster.x-k8s.io').resource('machines').namespace(request.namespace).check(verb).allowed())
    reason: Forbidden
    messageExpression: >-
      request.userInfo.username + ' needs the verb embed or create for machines.cluster.x-k8s.io in namespace ' + request.namespace
        + ', because this machine joins a Cluster'
  - expression: >-
      !has(object.spec.kubeconfigSecretRef)
        || (oldObject != null && object.spec.?kubeconfigSecretRef == oldObject.spec.?kubeconfigSecretRef)
        || authorizer.group('').resource('secrets').namespace(request.namespace).name(object.spec.kubeconfigSecretRef.name).check('get').allowed()
    reason: Forbidden
    messageExpression: >-
      request.userInfo.username + ' needs the verb get for Secret ' + object.spec.kubeconfigSecretRef.name + ' in namespace ' + request.namespace
        + ', because spec.kubeconfigSecretRef names it'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: 5spot-embedded-objects
spec:
  policyName: 5spot-embedded-objects
  validationActions: [Deny]
---
# An entry of killIfCommands that never matches leaves the owner unprotected, while the agent reports that it watches. The expressions are
# those of core/agent/config/dead_entries.py, which explains each shape.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: 5spot-dead-entries
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups: [5spot.finos.org]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE]
      resources: [scheduledmachines]
      scope: "*"
  matchConditions:
  # A machine that has such an entry already can still be killed, disabled, released and deleted.
  - name: list-changes
    expression: >-
      has(object.spec.killIfCommands) && (oldObject == null || object.spec.?killIfCommands != oldObject.spec.?killIfCommands)
  variables:
  - name: added
    expression: >-
      object.spec.killIfCommands.filter(entry, oldObject == null || !(entry in oldObject.spec.?killIfCommands.orValue([])))
  - name: dead
    expression: >-
      variables.added.filter(entry, [entry.substring(size(entry.find(r'^\s*(?:(?:except|exact|nocase):\s*)*')))].exists(text,
        text.matches(r'^(?:argv:\s*[!-~]{0,2}|[-/=][!-~]?|[!-~][/=])?\s*$')
          || !(text.matches(r'^argv:')
            || text.matches(r'(?:^|[/\\])[^a-z/\\.][^/\\.]*,[^/\\]*\.(?i:exe|x86|x86_64|x64|appimage|jar|sh)\s*$'))
          && (text.matches(r'^(?:!|[A-Za-z][A-Za-z_-]+:(?:[^\s:/]|/[^/]))')
            || text.matches(r'^(?:[^\s=-][^\s=]*\s+)*(?:[^\s=-][^\s=]*)?\*')
            || text.matches(r'^(?:\^|[^\s=/-][^\s=/]*\?\s*$)')
            || text.matches(r'^(?:[^\s=-][^\s=]*)?(?:[,;|]|\n\s*\S)')
            || text.matches(r'^(?:[^\s=-][^\s=]*\s+)+(?:[^\s=-][^\s=]*)?[,;|](?:\s|$)')
            || text.matches(r'^(?:\x22|\x27.*\x27\s*$|~\w*/|\$[A-Z{])'))))
  validations:
  - expression: size(variables.dead) == 0
    messageExpression: >-
      'spec.killIfCommands has ' + strings.quote(variables.dead[0]) + ', which never matches: write one name, path or command per entry,'
        + ' without wildcards, quotes, ~ or unknown prefixes. `5spot lint` shows what to write.'
        + ' If a command line has this very text, put argv: directly before it'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: 5spot-dead-entries
spec:
  policyName: 5spot-dead-entries
  validationActions: [Deny]
---
# When a ScheduledMachine is deleted in the foreground, as Argo CD does, the garbage collector would delete its Machine and the infrastructure
# object at once: the host would stop with its pods. With this policy the collector retries, while the controller drains the Node (ADR/0037).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: 5spot-drain-first
spec:
  # A fault of this policy must not prevent a reclaim.
  failurePolicy: Ignore
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups: [cluster.x-k8s.io]
      apiVersions: ["*"]
      operations: [DELETE]
      resources: [machines]
      scope: "*"
  matchConditions:
  # Not our label: it stays on a Machine after `5spot uninstall --keep-machines`.
  - name: belongs-to-a-scheduled-machine
    expression: >-
      oldObject.metadata.?ownerReferences.orValue([]).exists(owner,
        owner.kind == 'ScheduledMachine' && owner.apiVersion.startsWith('5spot.finos.org/'))
  validations:
  - expression: request.options.?propagationPolicy.orValue('') != 'Foreground'
    messageExpression: >-
      'propagationPolicy Foreground would stop the host of Machine ' + oldObject.metadata.name
        + ' without a drain: use --cascade=background, or delete its ScheduledMachine'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: 5spot-drain-first
spec:
  policyName: 5spot-drain-first
  validationActions: [Deny]
---
# Lets `kubectl delete sm` print the command that opens the Node. This policy refuses nothing.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: 5spot-node-stays-closed
spec:
  failurePolicy: Ignore
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups: [5spot.finos.org]
      apiVersions: ["*"]
      operations: [DELETE]
      resources: [scheduledmachines]
      scope: "*"
  validations:
  # Without lastNode, the controller has never touched the Node. With these reasons of Ready, it no longer does.
  - expression: >-
      !has(oldObject.spec.node) || !oldObject.?status.?lastNode.hasValue()
        || oldObject.status.?conditions.orValue([]).exists(each,
          each.type == 'Ready' && each.reason in ['NoConsent', 'NodeRefused', 'NodeNotFound'])
    messageExpression: >-
      'Node ' + oldObject.spec.node.name + ' stays closed; to open it for good: kubectl taint node ' + oldObject.spec.node.name
        + ' 5spot.finos.org/closed:NoSchedule-'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: 5spot-node-stays-closed
spec:
  policyName: 5spot-node-stays-closed
  validationActions: [Warn]
