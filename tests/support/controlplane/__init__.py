"""A real Kubernetes control plane for tests: etcd, kube-apiserver and kube-controller-manager.

These are three processes on loopback ports, with one temporary folder, and they leave nothing behind. There
is no kubelet, no scheduler and no pod network: pods never run unless a test plays the kubelet.

`pytest_plugin` has the fixtures, `controlplane.ControlPlane` is one control plane, and `binaries` finds its
programs.
"""
