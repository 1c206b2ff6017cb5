"""The user's own kubeconfig, read as kubectl reads it (ADR/0050). `5spot` and the node agent share these modules.

They need only attrs, PyYAML and the standard library. `../kubeconfig.py` has the stricter rules for tenants' Secrets.
"""
