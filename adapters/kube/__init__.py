"""All that talks to a Kubernetes API server. `control` builds on `runtime`, and `runtime` on `client`."""
