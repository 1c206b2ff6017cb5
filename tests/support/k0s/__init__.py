"""The real k0s and k0smotron, on hosts with Debian 13 in a network without a way out.

`programs` finds them, `server` and `worker` are the two kinds of `hosts`, and `managers` runs Cluster API and
k0smotron. These things are not as at a user's site:

* A plain k0s controller on the server replaces k0smotron's control plane, which needs images.
* There is no kube-router, kube-proxy, konnectivity or CoreDNS. busybox is the pause container.
* k0s skips its pre-flight checks. It runs the kubelet and the servers of conda-forge, and
  Debian's containerd.
* The hosts are containers, with the cgroups and kernel settings of `tests.support.kubeadm`. The kernel sends
  them no process events, so the agent polls.
"""
