# A standby reports the same machines as the leader, so the rules take the maximum and not the sum.
# Each alert has the label namespace, because an AlertmanagerConfig routes only the alerts of its own namespace.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: 5spot
  namespace: 5spot-system
  labels:
    app.kubernetes.io/part-of: 5spot
spec:
  groups:
  - name: 5spot
    rules:
    - alert: FiveSpotControllerHasNoLeader
      expr: absent(fivespot_component_leader{component="controller"} == 1)
      for: 2m
      labels:
        namespace: 5spot-system
        severity: critical
      annotations:
        summary: "No controller leads, so no host goes back to its owner."
        runbook: docs/runbook.md#fivespotcontrollerhasnoleader
    - alert: FiveSpotProvidersHaveNoLeader
      expr: absent(fivespot_component_leader{component="provider"} == 1)
      for: 2m
      labels:
        namespace: 5spot-system
        severity: critical
      annotations:
        summary: "No provider leads, so no window opens or closes."
        runbook: docs/runbook.md#fivespotprovidershavenoleader
    - alert: FiveSpotHostLentTooLong
      expr: max(fivespot_machines_lent_too_long) > 0
      labels:
        namespace: 5spot-system
        severity: critical
      annotations:
        summary: "Hosts that should be back with their owners: {{ $value }}."
        runbook: docs/runbook.md#fivespothostlenttoolong
    - alert: FiveSpotLentHostOutOfReach
      expr: max by (namespace) (fivespot_machines_out_of_reach) > 0
      for: 2m
      labels:
        severity: critical
      annotations:
        summary: "Lent hosts in {{ $labels.namespace }} that their owners cannot reclaim: {{ $value }}."
        runbook: docs/runbook.md#fivespotlenthostoutofreach
    - alert: FiveSpotProviderSilent
      expr: max by (namespace) (fivespot_machine_faults{condition="SpotScheduleResolved", reason="ProviderStale"}) > 0
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: "A provider in {{ $labels.namespace }} has stopped answering."
        runbook: docs/runbook.md#fivespotprovidersilent
    - alert: FiveSpotProviderUnreadable
      expr: max by (namespace, reason) (fivespot_machine_faults{condition="SpotScheduleResolved", reason!="ProviderStale"}) > 0
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: "Machines in {{ $labels.namespace }} cannot follow their provider: {{ $labels.reason }}."
        runbook: docs/runbook.md#fivespotproviderunreadable
    - alert: FiveSpotAgentNotReady
      expr: max(fivespot_machines_agent_not_ready) > 0
      for: 5m
      labels:
        namespace: 5spot-system
        severity: warning
      annotations:
        summary: "Hosts on which no agent watches for the owner: {{ $value }}."
        runbook: docs/runbook.md#fivespotagentnotready
    - alert: FiveSpotReclaimSlow
      expr: |
        sum(increase(fivespot_reclaim_latency_seconds_count[15m]))
          - sum(increase(fivespot_reclaim_latency_seconds_bucket{le="10.0"}[15m])) > 0.5
      labels:
        namespace: 5spot-system
        severity: warning
      annotations:
        summary: "A reclaim in the last 15 minutes took more than 10 seconds."
        runbook: docs/runbook.md#fivespotreclaimslow
    - alert: FiveSpotDrainBlocked
      expr: max by (namespace) (fivespot_machines_drain_blocked) > 0
      for: 3m
      labels:
        severity: warning
      annotations:
        summary: "Pods do not leave a machine in {{ $labels.namespace }}."
        runbook: docs/runbook.md#fivespotdrainblocked
    - alert: FiveSpotHostNotJoining
      expr: max by (namespace) (fivespot_machines_not_joining) > 0
      for: 10m
      labels:
        severity: warning
      annotations:
        summary: "Hosts in {{ $labels.namespace }} that are wanted and do not join: {{ $value }}."
        runbook: docs/runbook.md#fivespothostnotjoining
    - alert: FiveSpotCalendarEnds
      expr: max by (kind, namespace, name) (fivespot_calendar_end_timestamp_seconds) - time() < 30 * 86400
      labels:
        severity: warning
      annotations:
        summary: "The calendar of {{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} ends within 30 days, or has ended."
        runbook: docs/runbook.md#fivespotcalendarends
    - alert: FiveSpotMachineFault
      # The other faults of Ready belong to a join or a removal, which have their own alerts.
      expr: |
        max by (namespace, reason) (
          fivespot_machine_faults{condition!~"ReturnedOnTime|SpotScheduleResolved|AgentReady|Ready"}
            or fivespot_machine_faults{condition="Ready", reason=~"NodeNotReady|NoConsent|NodeRefused|PatchFailed|PermissionDenied"}
        ) > 0
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: "Machines in {{ $labels.namespace }} report {{ $labels.reason }}."
        runbook: docs/runbook.md#fivespotmachinefault
    - alert: FiveSpotClosedNodeSleeps
      # For the inhibit rule in alertmanager.yaml. It lasts 5 minutes longer than the alerts that it silences.
      expr: |
        max by (cluster, node) (max_over_time(kube_node_spec_taint{key="5spot.finos.org/closed"}[5m]))
          and on (cluster, node) min_over_time(kube_node_status_condition{condition="Ready", status="true"}[5m]) == 0
      labels:
        namespace: 5spot-system
        severity: none
      annotations:
        summary: "Node {{ $labels.node }} is closed, and off or asleep. That needs no action."
        runbook: docs/runbook.md#fivespotclosednodesleeps
