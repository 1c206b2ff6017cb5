# A standby reports the same machines as the leader, so the rules take the maximum and not the sum.
# Each alert has the label namespace, because an AlertmanagerConfig routes only the alerts of its own namespace.
# In runbook_url, the address of your copy of the runbook replaces the path (docs/monitoring.md#links-to-the-runbook).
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
        description: "To find the cause, run: 5spot doctor"
        runbook: docs/runbook.md#fivespotcontrollerhasnoleader
        runbook_url: docs/runbook.md#fivespotcontrollerhasnoleader
    - alert: FiveSpotProvidersHaveNoLeader
      expr: absent(fivespot_component_leader{component="provider"} == 1)
      for: 2m
      labels:
        namespace: 5spot-system
        severity: critical
      annotations:
        summary: "No provider leads, so no window opens or closes."
        description: "To find the cause, run: 5spot doctor"
        runbook: docs/runbook.md#fivespotprovidershavenoleader
        runbook_url: docs/runbook.md#fivespotprovidershavenoleader
    - alert: FiveSpotHostLentTooLong
      expr: max(fivespot_machines_lent_too_long) > 0
      labels:
        namespace: 5spot-system
        severity: critical
      annotations:
        summary: "Hosts that should be back with their owners: {{ $value }}."
        description: "To list the hosts, run: 5spot status -A"
        runbook: docs/runbook.md#fivespothostlenttoolong
        runbook_url: docs/runbook.md#fivespothostlenttoolong
    - alert: FiveSpotLentHostOutOfReach
      expr: max by (namespace) (fivespot_machines_out_of_reach) > 0
      for: 2m
      labels:
        severity: critical
      annotations:
        summary: "Lent hosts in {{ $labels.namespace }} that their owners cannot reclaim: {{ $value }}."
        description: "To list the hosts, run: 5spot status -n {{ $labels.namespace }}"
        runbook: docs/runbook.md#fivespotlenthostoutofreach
        runbook_url: docs/runbook.md#fivespotlenthostoutofreach
    - alert: FiveSpotProviderSilent
      expr: max by (namespace) (fivespot_machine_faults{condition="SpotScheduleResolved", reason="ProviderStale"}) > 0
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: "A provider in {{ $labels.namespace }} has stopped answering."
        description: "To find the schedule, run: 5spot status -n {{ $labels.namespace }}; to list its hosts: kubectl get sm -o wide -n {{ $labels.namespace }}"
        runbook: docs/runbook.md#fivespotprovidersilent
        runbook_url: docs/runbook.md#fivespotprovidersilent
    - alert: FiveSpotProviderUnreadable
      expr: max by (namespace, reason) (fivespot_machine_faults{condition="SpotScheduleResolved", reason!="ProviderStale"}) > 0
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: "Machines in {{ $labels.namespace }} cannot follow their provider: {{ $labels.reason }}."
        description: "To find the schedule, run: 5spot status -n {{ $labels.namespace }}; to list its hosts: kubectl get sm -o wide -n {{ $labels.namespace }}"
        runbook: docs/runbook.md#fivespotproviderunreadable
        runbook_url: docs/runbook.md#fivespotproviderunreadable
    - alert: FiveSpotAgentNotReady
      expr: max(fivespot_machines_agent_not_ready) > 0
      for: 5m
      labels:
        namespace: 5spot-system
        severity: warning
      annotations:
        summary: "Hosts on which no agent watches for the owner: {{ $value }}."
        description: "To list the hosts, run: 5spot status -A"
        runbook: docs/runbook.md#fivespotagentnotready
        runbook_url: docs/runbook.md#fivespotagentnotready
    - alert: FiveSpotReclaimSlow
      expr: |
        sum(increase(fivespot_reclaim_latency_seconds_count[15m]))
          - sum(increase(fivespot_reclaim_latency_seconds_bucket{le="10.0"}[15m])) > 0.5
      labels:
        namespace: 5spot-system
        severity: warning
      annotations:
        summary: "A reclaim in the last 15 minutes took more than 10 seconds."
        description: "To list the hosts, run: 5spot reclaim status -A"
        runbook: docs/runbook.md#fivespotreclaimslow
        runbook_url: docs/runbook.md#fivespotreclaimslow
    - alert: FiveSpotDrainBlocked
      expr: max by (namespace) (fivespot_machines_drain_blocked) > 0
      for: 3m
      labels:
        severity: warning
      annotations:
        summary: "Pods do not leave a machine in {{ $labels.namespace }}."
        description: "To list the hosts, run: 5spot status -n {{ $labels.namespace }}"
        runbook: docs/runbook.md#fivespotdrainblocked
        runbook_url: docs/runbook.md#fivespotdrainblocked
    - alert: FiveSpotHostNotJoining
      expr: max by (namespace) (fivespot_machines_not_joining) > 0
      for: 10m
      labels:
        severity: warning
      annotations:
        summary: "Hosts in {{ $labels.namespace }} that are wanted and do not join: {{ $value }}."
        description: "To list the hosts, run: 5spot status -n {{ $labels.namespace }}"
        runbook: docs/runbook.md#fivespothostnotjoining
        runbook_url: docs/runbook.md#fivespothostnotjoining
    - alert: FiveSpotCalendarEnds
      expr: max by (kind, namespace, name) (fivespot_calendar_end_timestamp_seconds) - time() < 30 * 86400
      labels:
        severity: warning
      annotations:
        summary: "The calendar of {{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} ends within 30 days, or has ended."
        description: "To see which hosts follow it, run: kubectl get sm -o wide -n {{ $labels.namespace }}"
        runbook: docs/runbook.md#fivespotcalendarends
        runbook_url: docs/runbook.md#fivespotcalendarends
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
        description: "To list the hosts, run: 5spot status -n {{ $labels.namespace }}"
        runbook: docs/runbook.md#fivespotmachinefault
        runbook_url: docs/runbook.md#fivespotmachinefault
    # The remaining rules serve the inhibit rules in alertmanager.yaml. Their alerts share one name, so that one route discards them.
    - record: node:fivespot_asleep:recent
      # It lasts 5 minutes longer than the sleep: pods and targets come back later than their Node.
      expr: |
        max by (cluster, node) (max_over_time(kube_node_spec_taint{key="5spot.finos.org/closed"}[5m]))
          and on (cluster, node) min_over_time(kube_node_status_condition{condition="Ready", status="true"}[5m]) == 0
    - record: pod:fivespot_asleep:recent
      # Any other pod should have left a closed Node.
      expr: |
        max by (cluster, namespace, pod) (
          max_over_time(kube_pod_info{created_by_kind=~"DaemonSet|Node"}[5m]) and on (cluster, node) node:fivespot_asleep:recent
        )
    - record: daemonset:fivespot_asleep:count
      # A Node whose pod is ready again does not count: it would hide a dead server.
      expr: |
        count by (cluster, namespace, daemonset) (
          group by (cluster, namespace, daemonset, node) (
            label_replace(kube_pod_info{created_by_kind="DaemonSet"}, "daemonset", "$1", "created_by_name", "(.+)")
              and on (cluster, node) node:fivespot_asleep:recent
              unless on (cluster, namespace, pod) kube_pod_status_ready{condition="true"} == 1
          )
        ) or 0 * group by (cluster, namespace, daemonset) (kube_daemonset_status_number_unavailable)
    - alert: FiveSpotClosedNodeSleeps
      expr: node:fivespot_asleep:recent
      labels:
        namespace: 5spot-system
        severity: none
      annotations:
        summary: "Node {{ $labels.node }} is closed, and off or asleep. That needs no action."
        runbook: docs/runbook.md#fivespotclosednodesleeps
        runbook_url: docs/runbook.md#fivespotclosednodesleeps
    - alert: FiveSpotClosedNodeSleeps
      expr: pod:fivespot_asleep:recent
      labels:
        covers: pod
        severity: none
      annotations:
        summary: "Pod {{ $labels.namespace }}/{{ $labels.pod }} is on a closed Node that sleeps. That needs no action."
        runbook: docs/runbook.md#fivespotclosednodesleeps
        runbook_url: docs/runbook.md#fivespotclosednodesleeps
    - alert: FiveSpotClosedNodeSleeps
      # TargetDown already fires, so it notifies as soon as this alert ends. Another target ends it only after 8 of 10 minutes:
      # a pod may restart, and a host that falls asleep stays Ready for a minute. TargetDown itself waits for 10.
      expr: |
        group by (cluster, namespace, job, service) (
          (max_over_time(up[5m]) and on (cluster, node) node:fivespot_asleep:recent)
            or (max_over_time(up[5m]) and on (cluster, namespace, pod) pod:fivespot_asleep:recent)
        ) unless on (cluster, namespace, job, service) count_over_time((
          up == 0
            unless on (cluster, node) node:fivespot_asleep:recent
            unless on (cluster, namespace, pod) pod:fivespot_asleep:recent
        )[10m:1m]) >= 8
      labels:
        covers: job
        severity: none
      annotations:
        summary: "Targets of {{ $labels.job }} are on closed Nodes that sleep. That needs no action."
        runbook: docs/runbook.md#fivespotclosednodesleeps
        runbook_url: docs/runbook.md#fivespotclosednodesleeps
    - alert: FiveSpotClosedNodeSleeps
      # It ends in the same way, if more pods are missing or outdated than sleep.
      # A pod that does not tolerate the taints of its sleeping Node counts as misscheduled, and not as unavailable.
      expr: |
        max_over_time(daemonset:fivespot_asleep:count[5m]) > 0 unless count_over_time((
          daemonset:fivespot_asleep:count < max by (cluster, namespace, daemonset) (
            kube_daemonset_status_number_unavailable + kube_daemonset_status_number_misscheduled
          ) or daemonset:fivespot_asleep:count < max by (cluster, namespace, daemonset) (
            kube_daemonset_status_desired_number_scheduled - kube_daemonset_status_updated_number_scheduled
              + kube_daemonset_status_number_misscheduled
          )
        )[10m:1m]) >= 8
      labels:
        covers: daemonset
        severity: none
      annotations:
        summary: "Pods of DaemonSet {{ $labels.namespace }}/{{ $labels.daemonset }} are on closed Nodes that sleep. That needs no action."
        runbook: docs/runbook.md#fivespotclosednodesleeps
        runbook_url: docs/runbook.md#fivespotclosednodesleeps
