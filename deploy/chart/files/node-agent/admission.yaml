# Whoever sets the reclaim annotations of a Node takes its machine out of the cluster at once. Many accounts may change Nodes; few may do this.
# The policy also guards the controller's labels and annotations, such as a hold. It guards no taint.
# Kubernetes 1.30 or later. Everyone whom RBAC allows to change the Node may remove each key.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: 5spot-reclaim-annotations
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [CREATE, UPDATE]
      # A kubelet can write annotations through the status too.
      resources: [nodes, nodes/status]
  variables:
  - name: keys
    expression: >-
      ['5spot.finos.org/reclaim-requested', '5spot.finos.org/reclaim-reason', '5spot.finos.org/reclaim-requested-at']
  - name: now
    expression: object.metadata.?annotations.orValue({})
  - name: was
    expression: "oldObject == null ? {} : oldObject.metadata.?annotations.orValue({})"
  - name: heartbeat
    expression: "'5spot.finos.org/agent-heartbeat'"
  - name: kept
    expression: "'5spot.finos.org/kept-until'"
  - name: list
    expression: "'5spot.finos.org/agent-config'"
  - name: keysOfAgent
    expression: variables.keys + [variables.heartbeat, variables.kept]
  - name: changed
    expression: >-
      variables.keysOfAgent.filter(key, key in variables.now
        && !(key in variables.was && variables.was[key] == variables.now[key]))
  # The controller lowers an end beyond a week. That is less than its removal. Instants in UTC sort as texts.
  - name: lowersKept
    expression: >-
      variables.kept in variables.changed && variables.was[?variables.kept].orValue('').matches('^[0-9-]{10}T.*Z$')
        && variables.now[variables.kept].matches('^[0-9-]{10}T.*Z$') && variables.now[variables.kept] < variables.was[variables.kept]
  - name: requests
    expression: variables.changed.exists(key, key != variables.heartbeat && !(key == variables.kept && variables.lowersKept))
  # The service of deploy/node-agent has the credentials of its kubelet.
  - name: isKubelet
    expression: >-
      request.userInfo.username == 'system:node:' + object.metadata.name && 'system:nodes' in request.userInfo.groups
  # The pod of deploy/node-agent-pod has a token that the API server binds to the Node of the pod. If you rename its namespace or ServiceAccount,
  # change them here too: otherwise its requests are refused.
  - name: isAgent
    expression: request.userInfo.username == 'system:serviceaccount:5spot-node-agent:5spot-reclaim-agent'
  - name: isHere
    expression: >-
      request.userInfo.?extra['authentication.kubernetes.io/node-name'].orValue([]) == [object.metadata.name]
  - name: annotationsOfController
    expression: >-
      ['5spot.finos.org/reclaim-hold', '5spot.finos.org/wanted-until', '5spot.finos.org/applied-taints', '5spot.finos.org/claimed-by',
        '5spot.finos.org/lent-since', '5spot.finos.org/cordoned-by', '5spot.finos.org/away-for', '5spot.finos.org/has-pods',
        '5spot.finos.org/wake-at', '5spot.finos.org/on-load',
        '5spot.finos.org/recheck-at']
  - name: labelsOfController
    expression: >-
      ['5spot.finos.org/awake-until', '5spot.finos.org/hours-left', '5spot.finos.org/leaves-at', '5spot.finos.org/reclaim-agent',
        '5spot.finos.org/stays-1h', '5spot.finos.org/stays-2h', '5spot.finos.org/stays-4h', '5spot.finos.org/stays-8h',
        '5spot.finos.org/stays-12h', '5spot.finos.org/stays-24h', '5spot.finos.org/stays-48h', 'node.5spot.finos.org/lent']
  # A controller that has lost its other permissions must still close a Node, and its patch has these keys.
  - name: keysOfClosing
    expression: >-
      ['5spot.finos.org/claimed-by', '5spot.finos.org/lent-since', '5spot.finos.org/cordoned-by', '5spot.finos.org/away-for',
        '5spot.finos.org/has-pods', '5spot.finos.org/wanted-until', '5spot.finos.org/wake-at', '5spot.finos.org/on-load',
        '5spot.finos.org/recheck-at']
  # A site may have these among the labels of its kubelets, and a distribution may set those again with the kubelet's credentials.
  - name: keysOfKubelet
    expression: "['5spot.finos.org/reclaim-agent', 'node.5spot.finos.org/lent']"
  - name: closes
    expression: >-
      (object.spec.?unschedulable.orValue(false) && !oldObject.spec.?unschedulable.orValue(false))
        || (object.spec.?taints.orValue([]).exists(taint, taint.key == '5spot.finos.org/closed')
          && !oldObject.spec.?taints.orValue([]).exists(taint, taint.key == '5spot.finos.org/closed'))
  # A new Node may have each key of the controller: it registers, or is restored.
  - name: needController
    expression: >-
      oldObject == null ? [] :
        variables.annotationsOfController.filter(key, key in variables.now && variables.now[?key] != variables.was[?key]
          && !(key in variables.keysOfClosing && variables.closes))
        + variables.labelsOfController.filter(key, object.metadata.?labels[?key].hasValue()
          && object.metadata.?labels[?key] != oldObject.metadata.?labels[?key] && !(key in variables.keysOfKubelet && variables.isKubelet))
  # The controller has no fixed name, so its permissions identify it. An expression can afford only two checks.
  - name: writesConfig
    expression: >-
      authorizer.group('').resource('configmaps').namespace('5spot-system').name('reclaim-agent-' + object.metadata.name).check('patch').allowed()
  # Each kubelet passes these checks: only the admission plugin NodeRestriction limits it to its own pods.
  - name: endsPods
    expression: >-
      !('system:nodes' in request.userInfo.groups) && (authorizer.group('').resource('pods').check('delete').allowed()
        || authorizer.group('').resource('pods').subresource('eviction').check('create').allowed())
  validations:
  - expression: >-
      !variables.requests || variables.isKubelet || (variables.isAgent && variables.isHere)
        || '5spot:reclaimers' in request.userInfo.groups
    reason: Forbidden
    messageExpression: >-
      'only the kubelet and the node agent of Node ' + object.metadata.name
        + ', and members of the group 5spot:reclaimers, may request this machine back; the user is ' + request.userInfo.username
  - expression: >-
      !(variables.heartbeat in variables.changed) || variables.isKubelet || (variables.isAgent && variables.isHere)
    reason: Forbidden
    message: only the kubelet and the node agent of a Node may write the heartbeat of its agent
  # An agent requests its machine back for whatever this list names.
  - expression: >-
      !(variables.list in variables.now) || variables.now[?variables.list] == variables.was[?variables.list] || variables.writesConfig
    reason: Forbidden
    message: only accounts that may patch the ConfigMap of a Node's agent in 5spot-system may write its list on the Node
  - expression: >-
      !variables.isAgent || (oldObject != null && variables.isHere
        && variables.now.all(key, key in variables.keysOfAgent || (key in variables.was && variables.was[key] == variables.now[key]))
        && variables.was.all(key, key in variables.keysOfAgent || key in variables.now)
        && object.metadata.?labels.orValue({}) == oldObject.metadata.?labels.orValue({})
        && object.metadata.?finalizers.orValue([]) == oldObject.metadata.?finalizers.orValue([])
        && object.metadata.?ownerReferences.orValue([]) == oldObject.metadata.?ownerReferences.orValue([])
        && object.spec == oldObject.spec && object.status == oldObject.status)
    reason: Forbidden
    message: the node agent may change nothing but the reclaim annotations, kept-until and the heartbeat of its own Node
  - expression: size(variables.needController) == 0 || variables.endsPods || variables.writesConfig
    reason: Forbidden
    messageExpression: >-
      'only the controller of 5-Spot may set ' + variables.needController[0] + '; if ' + request.userInfo.username
        + ' is its account, grant it delete on the pods of all namespaces'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: 5spot-reclaim-annotations
spec:
  policyName: 5spot-reclaim-annotations
  validationActions: [Deny]
