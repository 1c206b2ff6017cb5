# Without honorLabels, the namespace of the pod would replace that of the machines.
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
