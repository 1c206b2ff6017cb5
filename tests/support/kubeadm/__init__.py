"""A cluster made by the real kubeadm. `cluster.py` says how it differs from a user's."""
