"""A real Kueue: its manager, CRDs and webhooks, in a control plane of `tests.support.controlplane`."""
