"""A real node: kubelet, containerd, runc and CNI. It joins a control plane of `tests.support.controlplane`.

It needs Linux and root, Go for the programs that are built, and three packages of the distribution: `runc`,
`containernetworking-plugins` and `busybox-static`.

`pytest_plugin` has the fixtures, and `node.Node` is one node. `host` is the parent process of everything on a
node, `binaries` finds the programs, and `hosts` lets the stand-in provider start and stop nodes.
"""
