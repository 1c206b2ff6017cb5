"""The port `Performer`: one write for each action, with the precondition that the action names.

The response of every write updates the cache, so that the next reconcile sees the change. An action that fails raises
`StepFailed`. The next observation contains it as its `Failure`.
"""

import asyncio

from fivespot.adapters.kube.client.errors import (
    ApiError,
    Conflict,
    KindNotServed,
)
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Resource
from fivespot.adapters.kube.control.machine.child_writes import ChildWrites
from fivespot.adapters.kube.control.machine.children import Children, child_key
from fivespot.adapters.kube.control.machine.management_writes import ManagementWrites
from fivespot.adapters.kube.runtime.watches import Watches
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.api import reasons
from fivespot.core.decision import actions as act
from fivespot.core.decision.knowledge import Unknown
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.outcome import Outcome, StepFailed
from fivespot.core.decision.urgency import URGENT_PATIENCE, Urgency, urgency_of


class KubePerformer:
    """Performs actions for any machine. An urgent performer has reserved request slots.

    `machines` is the resource of ScheduledMachines.
    """

    def __init__(
        self,
        gateway: Gateway,
        watches: Watches,
        children: Children,
        machines: Resource,
        metrics: Metrics | None = None,
        *,
        urgent: bool = False,
    ) -> None:
        self._metrics = metrics or Metrics()
        self._urgent = urgent
        self._management = ManagementWrites(gateway.operations(urgent=urgent), watches, machines)
        self._children = children

    async def perform(self, machine: MachineView, groups: tuple[act.Group, ...]) -> Outcome:
        """Perform the groups in order, the actions of a group in parallel. Stop when a required group fails."""
        outcome = Outcome()
        for group in groups:
            results = await asyncio.gather(
                *(self._one(machine, action, outcome) for action in group.actions), return_exceptions=True
            )
            failed: StepFailed | None = None
            outdated = False
            for result in results:
                if isinstance(result, StepFailed):
                    failed = failed or result
                elif isinstance(result, Conflict):
                    outdated = True
                elif result is not None:
                    raise result
            outcome.outdated = outcome.outdated or outdated
            if group.required and (failed or outdated):
                outcome.failed = failed or outcome.failed
                break
            outcome.failed = outcome.failed or failed
        return outcome

    async def _one(self, machine: MachineView, action: act.Action, outcome: Outcome) -> None:
        try:
            if isinstance(action, act.ManagementAction):
                await self._management.perform(machine, action)
            elif isinstance(child := self._children.get(child_key(machine)), Unknown):
                raise StepFailed(action, child.reason, child.why)
            else:
                writes = ChildWrites(child, child.gateway.operations(urgent=self._urgent), self._metrics)
                # The clean-up after a reclaim is not urgent, but must not wait for a silent child cluster, either.
                urgent = self._urgent or urgency_of(machine) is Urgency.NOW
                async with asyncio.timeout(URGENT_PATIENCE if urgent else None):
                    await writes.perform(action, outcome)
        except Conflict:
            raise
        except TimeoutError as error:
            message = f"the child cluster has not answered for {URGENT_PATIENCE:g} s"
            raise StepFailed(action, reasons.CHILD_CLUSTER_UNREACHABLE, message) from error
        except (ApiError, KindNotServed) as error:
            reason = error.reason if isinstance(error, ApiError) else "NotServed"
            after = error.retry_after if isinstance(error, ApiError) else None
            raise StepFailed(action, reason or type(error).__name__, str(error), after) from error
