# Merge this into the main configuration of Alertmanager, with this route first. It silences the alerts of kube-prometheus about
# a closed Node that sleeps. An AlertmanagerConfig would not do: it sees only the alerts of its own namespace.
route:
  routes:
  - matchers: [alertname = FiveSpotClosedNodeSleeps]
    receiver: 5spot-discard
receivers:
- name: 5spot-discard
inhibit_rules:
- source_matchers: [alertname = FiveSpotClosedNodeSleeps, node =~ .+]
  target_matchers: [alertname =~ KubeNodeNotReady|KubeNodeUnreachable|KubeletInstanceUnreachable]
  equal: [cluster, node]
- source_matchers: [alertname = FiveSpotClosedNodeSleeps, covers = pod]
  target_matchers: [alertname = KubePodNotReady]
  equal: [cluster, namespace, pod]
- source_matchers: [alertname = FiveSpotClosedNodeSleeps, covers = job]
  target_matchers: [alertname = TargetDown]
  equal: [cluster, namespace, job, service]
- source_matchers: [alertname = FiveSpotClosedNodeSleeps, covers = daemonset]
  target_matchers: [alertname =~ KubeDaemonSetRolloutStuck|KubeDaemonSetMisScheduled]
  equal: [cluster, namespace, daemonset]
