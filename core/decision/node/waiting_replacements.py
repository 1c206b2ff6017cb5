"""Leave alone the replacements that wait for a stopping or silent host, so that no workload breeds pods.

A workload that is pinned to a Node replaces each deleted pod there. Without a kubelet, no such pod starts,
and no deletion is confirmed: each would only add a pod. So a decision does not see these replacements until
a kubelet acknowledges them, or confirms the earlier deletion (ADR/0070).
"""

import attrs

from fivespot.core.decision.knowledge import Present, value_of
from fivespot.core.decision.node.drain import controller_of, has_to_go, is_stopping_or_silent
from fivespot.core.decision.observation import Observation


def without_waiting_replacements(obs: Observation) -> Observation:
    """Return the observation without unacknowledged pods whose controller has had such a pod deleted."""
    if not isinstance(obs.pods, Present):
        return obs
    node = value_of(obs.node) or value_of(obs.last_node)
    if node is None or not is_stopping_or_silent(node):
        return obs
    unacknowledged = [pod for pod in obs.pods.value if pod.unacknowledged and has_to_go(pod)]
    replacing = {controller_of(pod) for pod in unacknowledged if pod.deleting}
    waiting = {pod.uid for pod in unacknowledged if not pod.deleting and controller_of(pod) in replacing}
    return attrs.evolve(obs, pods=Present(tuple(pod for pod in obs.pods.value if pod.uid not in waiting)))
