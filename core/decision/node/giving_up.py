"""Give up the pod of a Job whose host stays off, so that its index goes on elsewhere (ADR/0075).

A Job replaces a pod only in the phase Failed, which the pod's kubelet sets. If the pod has opted in, the
controller sets that phase. The pod may still run, so it counts as unfinished until its kubelet removes it.

The deletion has to come first. The API server would remove a Failed pod at once, and a kubelet that misses a
pod grants it the whole grace period of its spec.
"""

from datetime import datetime

import attrs

from fivespot.core.decision.actions import DeletePod, GiveUpPod, Part, actions_in
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.node.disruption import explanation_of_giving_up
from fivespot.core.decision.node.drain import has_to_go
from fivespot.core.decision.node.eviction_timer import silent_since, toleration_end
from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.decision.plan import Plan, best_effort, groups_of, read_live_first


def with_pods_given_up(context: ReconcileContext, node: NodeView, plan: Plan) -> Plan:
    """Extend a plan, so that it gives up the deleted pods whose toleration of `unreachable` has ended."""
    since = silent_since(context)
    if since is None:
        return plan
    ends = [(pod, toleration_end(pod, since)) for pod in context.pods if _waits_to_be_given_up(pod, since)]
    due = [pod for pod, end in ends if end is not None and end <= context.now]
    maybe_attached = [pod for pod in due if pod.claims and node.volumes_attached]
    # A live read would delay the plan's deletions. Another reconcile follows them.
    if maybe_attached and context.obs.attached_claims is None and not _deletes_pods(plan):
        return read_live_first(Part.ATTACHED_CLAIMS)
    actions = [
        GiveUpPod(
            namespace=pod.namespace, name=pod.name, uid=pod.uid, why=explanation_of_giving_up(pod, node)
        )
        for pod in due
        if pod not in maybe_attached or _has_no_attached_claim(context, pod)
    ]
    return attrs.evolve(
        plan,
        groups=groups_of(*plan.groups, best_effort(*actions)),
        requeue_times=(*plan.requeue_times, *(end for _, end in ends if end is not None)),
    )


def _waits_to_be_given_up(pod: PodView, since: datetime) -> bool:
    if not pod.may_be_given_up or pod.given_up or not has_to_go(pod):
        return False
    # A pod that came in spite of the taint is pinned to this Node. Each successor would come here, too.
    is_pinned = pod.unacknowledged and pod.arrived_at is not None and pod.arrived_at > since
    return pod.deleting and not pod.has_long_grace and not is_pinned


def _has_no_attached_claim(context: ReconcileContext, pod: PodView) -> bool:
    """Kubernetes would move the volume of a Failed pod to another Node, while this host may write to it."""
    attached = context.obs.attached_claims
    return isinstance(attached, Present) and set(pod.claim_keys).isdisjoint(attached.value)


def _deletes_pods(plan: Plan) -> bool:
    return any(isinstance(action, DeletePod) for action in actions_in(plan.groups))
