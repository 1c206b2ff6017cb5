# Not 5spot-system: pods that see the processes of the host are not allowed beside the controller.
apiVersion: v1
kind: Namespace
metadata:
  name: 5spot-node-agent
  labels:
    pod-security.kubernetes.io/enforce: privileged
---
# For the ConfigMaps that the controller writes. It has the same labels in all folders, because each `kubectl apply` removes others.
apiVersion: v1
kind: Namespace
metadata:
  name: 5spot-system
  labels:
    pod-security.kubernetes.io/enforce: restricted
