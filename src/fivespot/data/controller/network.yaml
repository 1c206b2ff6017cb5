# The API servers of child clusters may have any address and port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: 5spot-controller
  namespace: 5spot-system
spec:
  podSelector:
    matchLabels:
      app: 5spot-controller
  policyTypes: [Ingress, Egress]
  ingress:
  - ports:
    - port: metrics
    - port: health
  egress:
  - ports:
    - port: 53
      protocol: UDP
    # A policy sees the port of the DNS pods, which is 5353 on OpenShift.
    - port: 5353
      protocol: UDP
    - protocol: TCP
