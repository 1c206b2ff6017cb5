# For `promtool test rules`; test_rules.py writes rules.yaml, and adds the other annotations. Samples are a minute apart. Pods a and b are replicas.
rule_files: [rules.yaml]
tests:
- name: a hand-over is quiet; then the controller has only a standby, and later no provider runs
  interval: 1m
  input_series:
  - series: fivespot_component_leader{component="controller", pod="a"}
    values: 1x4 0x30
  - series: fivespot_component_leader{component="controller", pod="b"}
    values: 0x5 1x4 stale
  - series: fivespot_component_leader{component="provider", pod="c"}
    values: 1x19 stale
  alert_rule_test:
  - {alertname: FiveSpotControllerHasNoLeader, eval_time: 5m, exp_alerts: []}
  - {alertname: FiveSpotControllerHasNoLeader, eval_time: 8m, exp_alerts: []}
  - alertname: FiveSpotControllerHasNoLeader
    eval_time: 14m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: 5spot-system}
      exp_annotations:
        summary: "No controller leads, so no host goes back to its owner."
  - {alertname: FiveSpotProvidersHaveNoLeader, eval_time: 14m, exp_alerts: []}
  - alertname: FiveSpotProvidersHaveNoLeader
    eval_time: 23m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: 5spot-system}
      exp_annotations:
        summary: "No provider leads, so no window opens or closes."
- name: a late host is reported at once, and counted once
  interval: 1m
  input_series:
  - series: fivespot_machines_lent_too_long{pod="a"}
    values: 0 1 1 0
  - series: fivespot_machines_lent_too_long{pod="b"}
    values: 0 1 1 0
  alert_rule_test:
  - {alertname: FiveSpotHostLentTooLong, eval_time: 0m, exp_alerts: []}
  - {alertname: FiveSpotHostLentTooLong, eval_time: 3m, exp_alerts: []}
  - alertname: FiveSpotHostLentTooLong
    eval_time: 1m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: 5spot-system}
      exp_annotations:
        summary: "Hosts that should be back with their owners: 1."
- name: each fault has one alert
  interval: 1m
  input_series:
  - series: fivespot_machine_faults{namespace="floor-2", condition="SpotScheduleResolved", reason="ProviderNotFound"}
    values: 3x20 stale
  - series: fivespot_machine_faults{namespace="floor-2", condition="ChildClusterReachable", reason="KubeconfigMissing"}
    values: 3x20 stale
  - series: fivespot_machine_faults{namespace="lab", condition="SpotScheduleResolved", reason="ProviderStale"}
    values: 1x20 stale
  - series: fivespot_machine_faults{namespace="lab", condition="Ready", reason="NodeNotReady"}
    values: 1x20 stale
  alert_rule_test:
  - {alertname: FiveSpotProviderSilent, eval_time: 4m, exp_alerts: []}
  - {alertname: FiveSpotProviderSilent, eval_time: 21m, exp_alerts: []}
  - alertname: FiveSpotProviderSilent
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: lab}
      exp_annotations:
        summary: "A provider in lab has stopped answering."
  - {alertname: FiveSpotProviderUnreadable, eval_time: 4m, exp_alerts: []}
  - {alertname: FiveSpotProviderUnreadable, eval_time: 21m, exp_alerts: []}
  - alertname: FiveSpotProviderUnreadable
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: floor-2, reason: ProviderNotFound}
      exp_annotations:
        summary: "Machines in floor-2 cannot follow their provider: ProviderNotFound."
  - {alertname: FiveSpotMachineFault, eval_time: 14m, exp_alerts: []}
  - {alertname: FiveSpotMachineFault, eval_time: 21m, exp_alerts: []}
  - alertname: FiveSpotMachineFault
    eval_time: 15m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: floor-2, reason: KubeconfigMissing}
      exp_annotations:
        summary: "Machines in floor-2 report KubeconfigMissing."
    - exp_labels: {severity: warning, namespace: lab, reason: NodeNotReady}
      exp_annotations:
        summary: "Machines in lab report NodeNotReady."
- name: the restart of an agent is quiet
  interval: 1m
  input_series:
  - series: fivespot_machines_agent_not_ready{pod="a"}
    values: 1 1 0 2x6 0
  - series: fivespot_machines_agent_not_ready{pod="b"}
    values: 1 1 0 2x6 0
  alert_rule_test:
  - {alertname: FiveSpotAgentNotReady, eval_time: 1m, exp_alerts: []}
  - {alertname: FiveSpotAgentNotReady, eval_time: 10m, exp_alerts: []}
  - alertname: FiveSpotAgentNotReady
    eval_time: 8m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: 5spot-system}
      exp_annotations:
        summary: "Hosts on which no agent watches for the owner: 2."
- name: one slow reclaim counts among fast ones, and a restart does not
  interval: 1m
  input_series:
  - series: fivespot_reclaim_latency_seconds_count
    values: 0 50x8 0x4 20x30
  - series: fivespot_reclaim_latency_seconds_bucket{le="10.0"}
    values: 0 50x8 0x4 19x30
  alert_rule_test:
  - {alertname: FiveSpotReclaimSlow, eval_time: 5m, exp_alerts: []}
  - {alertname: FiveSpotReclaimSlow, eval_time: 12m, exp_alerts: []}
  - {alertname: FiveSpotReclaimSlow, eval_time: 35m, exp_alerts: []}
  - alertname: FiveSpotReclaimSlow
    eval_time: 16m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: 5spot-system}
      exp_annotations:
        summary: "A reclaim in the last 15 minutes took more than 10 seconds."
- name: a child cluster out of reach is critical only for lent hosts
  interval: 1m
  input_series:
  - series: fivespot_machines_out_of_reach{namespace="floor-2", pod="a"}
    values: 3x4 0x15
  - series: fivespot_machines_out_of_reach{namespace="floor-2", pod="b"}
    values: 3x4 0x15
  - series: fivespot_machines_out_of_reach{namespace="floor-3", pod="a"}
    values: "0x20"
  - series: fivespot_machine_faults{namespace="floor-3", condition="ChildClusterReachable", reason="PermissionDenied"}
    values: 1x20
  alert_rule_test:
  - {alertname: FiveSpotLentHostOutOfReach, eval_time: 1m, exp_alerts: []}
  - {alertname: FiveSpotLentHostOutOfReach, eval_time: 16m, exp_alerts: []}
  - alertname: FiveSpotLentHostOutOfReach
    eval_time: 2m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: floor-2}
      exp_annotations:
        summary: "Lent hosts in floor-2 that their owners cannot reclaim: 3."
  - alertname: FiveSpotMachineFault
    eval_time: 16m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: floor-3, reason: PermissionDenied}
      exp_annotations:
        summary: "Machines in floor-3 report PermissionDenied."
- name: a blocked drain is reported before its default time-out
  interval: 1m
  input_series:
  - series: fivespot_machines_drain_blocked{namespace="floor-2", pod="a"}
    values: 1x4 0
  - series: fivespot_machines_drain_blocked{namespace="floor-2", pod="b"}
    values: 1x4 0
  alert_rule_test:
  - {alertname: FiveSpotDrainBlocked, eval_time: 2m, exp_alerts: []}
  - {alertname: FiveSpotDrainBlocked, eval_time: 5m, exp_alerts: []}
  - alertname: FiveSpotDrainBlocked
    eval_time: 3m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: floor-2}
      exp_annotations:
        summary: "Pods do not leave a machine in floor-2."
- name: the alert about a join outlasts the leader
  interval: 1m
  input_series:
  - series: fivespot_machines_not_joining{namespace="floor-2", pod="a"}
    values: 1x5 stale
  - series: fivespot_machines_not_joining{namespace="floor-2", pod="b"}
    values: 1x12 0
  alert_rule_test:
  - {alertname: FiveSpotHostNotJoining, eval_time: 9m, exp_alerts: []}
  - {alertname: FiveSpotHostNotJoining, eval_time: 13m, exp_alerts: []}
  - alertname: FiveSpotHostNotJoining
    eval_time: 10m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: floor-2}
      exp_annotations:
        summary: "Hosts in floor-2 that are wanted and do not join: 1."
- name: a calendar ends in 30 days and 5 minutes, and is then renewed
  interval: 1m
  input_series:
  - series: fivespot_calendar_end_timestamp_seconds{kind="CapitalMarketsSchedule", namespace="risk", name="nyse", pod="a"}
    values: 2592300x9 31536000
  - series: fivespot_calendar_end_timestamp_seconds{kind="CapitalMarketsSchedule", namespace="risk", name="nyse", pod="b"}
    values: 2592300x9 31536000
  alert_rule_test:
  - {alertname: FiveSpotCalendarEnds, eval_time: 4m, exp_alerts: []}
  - {alertname: FiveSpotCalendarEnds, eval_time: 10m, exp_alerts: []}
  - alertname: FiveSpotCalendarEnds
    eval_time: 6m
    exp_alerts:
    - exp_labels: {severity: warning, kind: CapitalMarketsSchedule, namespace: risk, name: nyse}
      exp_annotations:
        summary: "The calendar of CapitalMarketsSchedule risk/nyse ends within 30 days, or has ended."
- name: a closed desk sleeps, wakes up and opens; a server is down, and another closed desk is awake
  interval: 1m
  input_series:
  - series: kube_node_spec_taint{node="desk-7", key="5spot.finos.org/closed", effect="NoSchedule"}
    values: 1x19 stale
  - series: kube_node_status_condition{node="desk-7", condition="Ready", status="true"}
    values: 0x19 1x10
  - series: kube_node_spec_taint{node="desk-8", key="5spot.finos.org/closed", effect="NoSchedule"}
    values: 1x30
  - series: kube_node_status_condition{node="desk-8", condition="Ready", status="true"}
    values: 1x30
  - series: kube_node_status_condition{node="desk-8", condition="Ready", status="false"}
    values: "0x30"
  - series: kube_node_spec_taint{node="server", key="node.kubernetes.io/unreachable", effect="NoSchedule"}
    values: 1x30
  - series: kube_node_status_condition{node="server", condition="Ready", status="true"}
    values: "0x30"
  alert_rule_test:
  - alertname: FiveSpotClosedNodeSleeps
    eval_time: 1m
    exp_alerts: &asleep
    - exp_labels: {severity: none, namespace: 5spot-system, node: desk-7}
      exp_annotations:
        summary: "Node desk-7 is closed, and off or asleep. That needs no action."
  - {alertname: FiveSpotClosedNodeSleeps, eval_time: 22m, exp_alerts: *asleep}
  - {alertname: FiveSpotClosedNodeSleeps, eval_time: 26m, exp_alerts: []}
- name: a Node has lost its consent during the day
  interval: 1m
  input_series:
  - series: fivespot_machine_faults{namespace="lab", condition="Ready", reason="NoConsent"}
    values: 1x20
  alert_rule_test:
  - alertname: FiveSpotMachineFault
    eval_time: 15m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: lab, reason: NoConsent}
      exp_annotations:
        summary: "Machines in lab report NoConsent."
