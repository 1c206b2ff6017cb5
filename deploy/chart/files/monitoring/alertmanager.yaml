# Merge this into the main configuration of Alertmanager, with this route first. It silences the alerts of kube-prometheus about
# a closed Node that sleeps. An AlertmanagerConfig would not do: it sees only the alerts of its own namespace.
route:
  routes:
  - matchers: [alertname = FiveSpotClosedNodeSleeps]
    receiver: 5spot-discard
receivers:
- name: 5spot-discard
inhibit_rules:
- source_matchers: [alertname = FiveSpotClosedNodeSleeps]
  target_matchers: [alertname =~ KubeNodeNotReady|KubeNodeUnreachable]
  equal: [cluster, node]
