# The name of the image, for all folders. docs/installing.md says how to build the image, and how to name it in an overlay.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
images:
- name: 5spot
  newName: localhost/5spot
  newTag: 0.11.0
