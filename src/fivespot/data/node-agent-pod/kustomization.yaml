# The agent in a pod, without root: for hosts without systemd, and where nothing may be installed on the host.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- ../node-agent
- rbac.yaml
patches:
- path: daemonset.yaml
