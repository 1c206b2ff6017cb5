# Only for machines with spec.node, after deploy/: kubectl apply -k deploy/own-cluster
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- rbac.yaml
