"""The pods end before the Machine is deleted, also without a finished drain.

The infrastructure provider stops the kubelet within a second of the deletion, and that ends no container. If
its reset then fails, the containers run on. So each such removal deletes the pods that are left, and waits
for the kubelet (`node/kubelet_wait.py`). A Node that is missing or out of reach gets no wait.
"""

from collections.abc import Callable

import attrs

from fivespot.core.api.machine_status import Reclaim, Shutdown
from fivespot.core.decision import messages
from fivespot.core.decision.actions import Group, Part
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.node.drain import has_to_go
from fivespot.core.decision.node.kubelet_wait import StopState, StopStep, longest_wait, stop_step
from fivespot.core.decision.node.leaving import leaving
from fivespot.core.decision.observation import PodView
from fivespot.core.decision.plan import Plan, read_live_first


def end_pods_first(
    context: CapiContext,
    shutdown: Shutdown,
    reason: str,
    why: str,
    *,
    stop: Group | None,
    then: Callable[[StopStep], Plan],
    record: Reclaim | None = None,
    must_end: Callable[[PodView], bool] = has_to_go,
) -> Plan:
    """Return the plan that performs `stop` and waits for the kubelet; after the wait, the plan of `then`.

    `reason` and `why` are for the condition Ready during the wait. `stop_step` gets the other arguments.
    """
    node = value_of(context.node)
    if node is None or not node.reachable:
        step = StopStep(StopState.OUT_OF_REACH, shutdown, record)
    else:
        step = stop_step(context, shutdown, record, must_end)
    if step.state is StopState.UNCONFIRMED:
        return read_live_first(Part.PODS)
    if step.state is StopState.STOPPING:
        if stop is not None:
            stop = attrs.evolve(stop, longest_wait=longest_wait(context))
        plan = leaving(context, step.shutdown, reason, messages.leaving(why), stop, wakes=(step.until,))
    else:
        plan = then(step)
    stops_pods = step.has_begun or context.obs.pods_stopped_at is not None
    return attrs.evolve(plan, reclaim=step.reclaim_record or plan.reclaim, stops_pods=stops_pods)
