# Replaces servicemonitor.yaml if you keep the alerts of finos/5-spot (docs/migrating.md).
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: 5spot-controller
  namespace: 5spot-system
  labels:
    app: 5spot-controller
    app.kubernetes.io/part-of: 5spot
spec:
  selector:
    matchLabels:
      app: 5spot-controller
  endpoints:
  - port: metrics
    interval: 30s
    honorLabels: true
    metricRelabelings:
    - action: replace
      sourceLabels: [__name__, result]
      regex: fivespot_(reconciliations|node_drains|pod_evictions)_total;(ok|drained|evicted)
      targetLabel: result
      replacement: success
    - action: replace
      sourceLabels: [__name__, result]
      regex: fivespot_(reconciliations|node_drains|pod_evictions)_total;(error|timed_out|failed)
      targetLabel: result
      replacement: failure
    - action: replace
      sourceLabels: [__name__, outcome]
      regex: fivespot_emergency_drain_duration_seconds_.+;drained
      targetLabel: outcome
      replacement: success
    - action: replace
      sourceLabels: [__name__, outcome]
      regex: fivespot_emergency_drain_duration_seconds_.+;timed_out
      targetLabel: outcome
      replacement: timeout
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: 5spot-provider
  namespace: 5spot-system
  labels:
    app: 5spot-provider
    app.kubernetes.io/part-of: 5spot
spec:
  selector:
    matchLabels:
      app: 5spot-provider
  endpoints:
  - port: metrics
    interval: 30s
    honorLabels: true
    metricRelabelings:
    # FiveSpotNoLeader adds up all leaders, so a leading provider would hide a controller without one.
    - action: drop
      sourceLabels: [__name__]
      regex: fivespot_is_leader
