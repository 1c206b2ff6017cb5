# For a cluster with the Prometheus Operator: kubectl apply -k deploy/monitoring
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- servicemonitor.yaml
- alerts.yaml
configMapGenerator:
- name: 5spot-dashboard
  namespace: 5spot-system
  files: [5spot.json=dashboard.json]
  options:
    disableNameSuffixHash: true
    annotations:
      # Flux would replace Grafana's variables.
      kustomize.toolkit.fluxcd.io/substitute: disabled
    labels:
      app.kubernetes.io/part-of: 5spot
      # The sidecar of Grafana's chart loads ConfigMaps with this label.
      grafana_dashboard: "1"
