"""A real Cluster API: its core manager and CRDs, in a control plane of `tests.support.controlplane`.

The infrastructure and bootstrap providers and the kubelets are stand-ins from `tests.support.k0smotron`.
`pytest_plugin` has the fixtures, `manager.ClusterApi` is one running Cluster API, and `binaries` finds its
program.
"""
