# Optional, for each cluster whose pods run on lent hosts: kubectl apply -k deploy/grace-limit
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- admission.yaml
