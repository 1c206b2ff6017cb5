"""What the agent remembers of a loan, so that it can tell the pods that are left from its owner's own."""

import attrs

from fivespot.core.kubernetes.distributions import DISTRIBUTIONS, K0S_BALANCER_KUBECONFIG, K0S_SERVICE


@attrs.frozen
class SeenLoan:
    """The last loan of this boot.

    Attributes:
        service: the unit of its kubelet; empty if that is unknown.
        ended_at: the uptime at which the agent has noticed its end; None before that.
    """

    node_name: str
    service: str
    ended_at: float | None = None


def service_of_kubeconfig(path: str) -> str:
    """Return the unit of the kubelet that has this kubeconfig; empty for any other credentials."""
    if path.endswith(K0S_BALANCER_KUBECONFIG):
        return K0S_SERVICE
    return next((each.service for each in DISTRIBUTIONS if path.endswith(each.kubelet_kubeconfig)), "")
