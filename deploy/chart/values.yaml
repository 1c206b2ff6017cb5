# The pods run in 5spot-system and 5spot-node-agent, whatever the namespace of the release is.

image:
  # No image is published: build one with `make image`, and push it to your registry.
  repository: localhost/5spot
  # Empty: the version of the chart. Quote a tag such as "0123" or "1.0": YAML would change it.
  tag: ""
  # Such as sha256:4f53... It has precedence over the tag, so change it at each upgrade.
  digest: ""
  # Empty: the default of Kubernetes.
  pullPolicy: ""
# Such as [{name: registry}]. The node agent needs its own copy of the Secret in 5spot-node-agent.
imagePullSecrets: []

# For all objects and pods.
commonLabels: {}
commonAnnotations: {}

# The Secrets with the kubeconfigs of child clusters, by namespace, such as {floor-2: [grid-kubeconfig]}.
# The namespaces must exist. Without its kubeconfig, the controller neither drains a cluster's Nodes nor sees their reclaims.
kubeconfigSecrets: {}

# For machines with spec.node. The controller may then change every Node and delete every pod of its own cluster.
# true, false, or auto: only if, at the installation or upgrade, a machine names a Node that consents or may have to be closed, as after a trial.
lendNodes: auto

# The API groups whose kinds machines may use. They go into the CRD, the controller's ClusterRole and flags, and, except k0smotron.io, the role 5spot-team.
apiGroups:
  bootstrap: [bootstrap.cluster.x-k8s.io, k0smotron.io]
  infrastructure: [infrastructure.cluster.x-k8s.io, k0smotron.io]

# How many machines may join, or be drained, at the same time. 0 is no limit. Reclaims never wait.
limits:
  maxProvisioning: 0
  maxProvisioningPerCluster: 0
  maxDraining: 0
  maxDrainingPerCluster: 0

# The server that answers PrometheusSpotSchedules.
prometheus:
  url: ""
  # The header X-Scope-OrgID.
  tenant: ""
  # Secrets in 5spot-system with the bearer token, and with the certificate authority. Both need https.
  tokenSecret: {name: "", key: token}
  caSecret: {name: "", key: ca.crt}
  # The NetworkPolicy allows the port of the URL. If a Service maps it to another port, name that one here.
  targetPort: 0

controller:
  enabled: true
  replicas: 2
  # There is no CPU limit: it would delay reclaims.
  resources:
    requests: {cpu: 20m, memory: 96Mi}
    limits: {memory: 512Mi}
  # See `5spot controller run --help`.
  extraArgs: []
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  # These two add to the defaults of the pod and of its container, such as {runAsUser: 20001}.
  podSecurityContext: {}
  securityContext: {}
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  # Whatever you set, the pods avoid the Nodes that consent to be lent.
  affinity: {}
  # Empty: over hosts. An entry needs only its key, such as {topologyKey: topology.kubernetes.io/zone}.
  topologySpreadConstraints: []
  priorityClassName: ""

providers:
  enabled: true
  replicas: 2
  resources:
    requests: {cpu: 20m, memory: 96Mi}
    limits: {memory: 512Mi}
  # See `5spot provider run --help`.
  extraArgs: []
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  # These two add to the defaults of the pod and of its container, such as {runAsUser: 20001}.
  podSecurityContext: {}
  securityContext: {}
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  # Whatever you set, the pods avoid the Nodes that consent to be lent.
  affinity: {}
  # Empty: over hosts. An entry needs only its key, such as {topologyKey: topology.kubernetes.io/zone}.
  topologySpreadConstraints: []
  priorityClassName: ""

# For the clusters that machines with killIfCommands or a trigger join.
nodeAgent:
  enabled: false
  # service: a pod installs a systemd service on the host. pod: the agent runs in the pod, without root.
  mode: service
  # Empty: the requests and limits of the mode. A value replaces all of them.
  resources: {}
  # See `5spot-agent install --help`, or `run --help` for the mode pod.
  extraArgs: []
  # The service gets the variables of these flags, and HTTPS_PROXY, HTTP_PROXY and NO_PROXY. It gets no volumes.
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  # These two add to the defaults of the pod and of its container, such as {runAsUser: 20001}.
  podSecurityContext: {}
  securityContext: {}
  podLabels: {}
  podAnnotations: {}

networkPolicies:
  enabled: true
  # The providers may connect to the TCP ports 443, 6443, 9090 and 16443, to Prometheus, and to a proxy in their extraEnv.
  # If your API server has another port, or the proxy is in a Secret, add the port.
  # `kubectl get endpointslice kubernetes -n default` shows the port.
  providerPorts: []

# Installed only with the controller. The other values of this section need `enabled: true`.
monitoring:
  enabled: false
  # These two need the CRDs of the Prometheus Operator.
  serviceMonitors: true
  alerts: true
  # Such as [FiveSpotHostNotJoining], for desks that are often switched off.
  disabledAlerts: []
  # The address of your copy of docs/runbook.md, with http:// or https://. Each alert appends # and its name, for its runbook_url.
  runbookUrl: ""
  # A ConfigMap for the sidecar of Grafana.
  dashboard: true
  # The labels by which your Prometheus selects these objects, such as {release: kube-prometheus-stack}.
  labels: {}
  # Relabel the metrics for the alerts of finos/5-spot.
  finosRelabelings: false
