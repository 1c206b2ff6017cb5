# DNS, the API server, and Prometheus. If yours have other ports, add them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: 5spot-provider
  namespace: 5spot-system
spec:
  podSelector:
    matchLabels:
      app: 5spot-provider
  policyTypes: [Ingress, Egress]
  ingress:
  - ports:
    - port: metrics
    - port: health
  egress:
  - ports:
    - port: 53
      protocol: UDP
    - port: 53
    # A policy sees the port of the DNS pods, which is 5353 on OpenShift.
    - port: 5353
      protocol: UDP
    - port: 5353
    - port: 443
    - port: 6443
    - port: 9090
    # The API server of MicroK8s.
    - port: 16443
