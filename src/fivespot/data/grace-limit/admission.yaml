# A kubelet keeps the grace period of a pod's first deletion, despite a reclaim or the kill switch. This policy limits that period.
# Kubernetes 1.30 or later. See docs/reclaim.md#long-grace-periods for the pods that escape it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: 5spot-grace-limit
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      # A refused update would keep a Job from removing its finalizer from an older pod.
      operations: [CREATE]
      resources: [pods]
  matchConditions:
  # A reclaim ends neither of these, and a host may need them for its network.
  - name: not-of-a-daemon-set
    expression: "!object.metadata.?ownerReferences.orValue([]).exists(owner, owner.kind == 'DaemonSet' && owner.?controller.orValue(false))"
  - name: not-a-mirror-pod
    expression: "!('kubernetes.io/config.mirror' in object.metadata.?annotations.orValue({}))"
  variables:
  # In seconds. 300 is the default of nodeDrainTimeout.
  - name: limit
    expression: "300"
  - name: lent
    expression: "'node.5spot.finos.org/lent'"
  - name: tolerates
    expression: object.spec.?tolerations.orValue([]).exists(each, each.?key.orValue('') == variables.lent)
  - name: terms
    expression: >-
      object.spec.?affinity.?nodeAffinity.?requiredDuringSchedulingIgnoredDuringExecution.?nodeSelectorTerms.orValue([])
        + object.spec.?affinity.?nodeAffinity.?preferredDuringSchedulingIgnoredDuringExecution.orValue([]).map(each, each.preference)
  # With DoesNotExist or NotIn, a pod names the label in order to stay away from lent hosts.
  - name: selects
    expression: >-
      variables.lent in object.spec.?nodeSelector.orValue({}) || variables.terms.exists(term,
        term.?matchExpressions.orValue([]).exists(each, each.key == variables.lent && each.operator in ['In', 'Exists']))
  - name: containers
    expression: object.spec.containers + object.spec.?initContainers.orValue([])
  # After a failed probe, the kubelet waits for the probe's own period, and a deletion does not shorten that either.
  - name: tooLong
    expression: >-
      [object.spec.terminationGracePeriodSeconds].map(seconds, seconds > variables.limit,
        'spec.terminationGracePeriodSeconds is ' + string(seconds))
      + variables.containers.map(each, each.?livenessProbe.?terminationGracePeriodSeconds.orValue(0) > variables.limit,
        'livenessProbe.terminationGracePeriodSeconds of container ' + each.name + ' is ' + string(each.livenessProbe.terminationGracePeriodSeconds))
      + variables.containers.map(each, each.?startupProbe.?terminationGracePeriodSeconds.orValue(0) > variables.limit,
        'startupProbe.terminationGracePeriodSeconds of container ' + each.name + ' is ' + string(each.startupProbe.terminationGracePeriodSeconds))
  validations:
  - expression: "!(variables.tolerates || variables.selects) || size(variables.tooLong) == 0"
    reason: Forbidden
    messageExpression: >-
      variables.tooLong[0] + ', and the owner of a lent host may have to wait that long; set it to at most ' + string(variables.limit)
        + ', or remove ' + variables.lent + ' from the tolerations, nodeSelector and affinity of the pod'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: 5spot-grace-limit
spec:
  policyName: 5spot-grace-limit
  validationActions: [Deny]
