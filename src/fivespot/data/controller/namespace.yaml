apiVersion: v1
kind: Namespace
metadata:
  name: 5spot-system
  labels:
    pod-security.kubernetes.io/enforce: restricted
