# The agent as a systemd service of the host. For hosts without systemd there is deploy/node-agent-pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- namespace.yaml
- rbac.yaml
- admission.yaml
- daemonset.yaml
components:
- ../image
