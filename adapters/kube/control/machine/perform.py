"""The port `Performer`: one write for each action, with the precondition that the action names.

The response of every write updates the cache, so that the next reconcile sees the change. An action that
fails raises `StepFailed`. The next observation contains it as its `Failure`.
"""

import asyncio

import attrs

from fivespot.adapters.kube.client.errors import ApiError, Conflict, KindNotServed
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Resource
from fivespot.adapters.kube.control.machine.child_writes import ChildWrites
from fivespot.adapters.kube.control.machine.children import Child, Children, child_key
from fivespot.adapters.kube.control.machine.management_writes import ManagementWrites
from fivespot.adapters.kube.runtime.watches import Watches
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.api import reasons
from fivespot.core.decision import actions as act
from fivespot.core.decision.knowledge import Unknown
from fivespot.core.decision.observation import MachineView
from fivespot.core.reconcile.outcome import Outcome, StepFailed
from fivespot.core.reconcile.urgency import BORROWERS_PATIENCE, URGENT_PATIENCE, Urgency, urgency_of


@attrs.define(eq=False, repr=False)
class KubePerformer:
    """Performs actions for any machine. An urgent performer has reserved request slots.

    `machines` is the resource of ScheduledMachines.
    """

    _gateway: Gateway
    _watches: Watches
    _children: Children
    _machines: Resource
    _metrics: Metrics = attrs.field(factory=Metrics)
    _urgent: bool = False

    async def perform(self, machine: MachineView, groups: tuple[act.Group, ...]) -> Outcome:
        """Perform the groups in order until a required one fails, and the actions of each in parallel."""
        outcome = Outcome()
        for group in groups:
            results = await asyncio.gather(
                *(self._one(machine, action, outcome) for action in group.actions), return_exceptions=True
            )
            if not outcome.add(group, results):
                break
        return outcome

    async def _one(self, machine: MachineView, action: act.Action, outcome: Outcome) -> None:
        child = None
        try:
            if isinstance(action, act.ManagementAction):
                client = self._gateway.operations(urgent=self._urgent)
                await ManagementWrites(client, self._watches, self._machines).perform(machine, action)
            elif isinstance(child := self._children.get(child_key(machine)), Unknown):
                raise StepFailed(action, child.reason, child.why)
            else:
                writes = ChildWrites(child, child.gateway.operations(urgent=self._urgent), self._metrics)
                if isinstance(action, act.SetLabels):
                    await self._label(machine, action, writes, outcome)
                elif self._urgent or urgency_of(machine) is Urgency.NOW:
                    # The clean-up after a reclaim is not urgent, but must not wait for a silent cluster.
                    async with asyncio.timeout(URGENT_PATIENCE):
                        done = await self._children.writes.perform(child_key(machine), action, writes.perform)
                    outcome.evicted |= done.evicted
                    outcome.blocked += done.blocked
                else:
                    await writes.perform(action, outcome)
        except Conflict:
            raise
        except TimeoutError as error:
            message = f"the child cluster has not answered for {URGENT_PATIENCE:g} s"
            raise StepFailed(action, reasons.CHILD_CLUSTER_UNREACHABLE, message) from error
        except (ApiError, KindNotServed) as error:
            reason = error.reason if isinstance(error, ApiError) else "NotServed"
            after = error.retry_after if isinstance(error, ApiError) else None
            message = f"{error}{child.remedy(error) if isinstance(child, Child) else ''}"
            raise StepFailed(action, reason or type(error).__name__, message, after) from error

    async def _label(
        self, machine: MachineView, action: act.SetLabels, writes: ChildWrites, outcome: Outcome
    ) -> None:
        """Wait only briefly, because a reclaim of the machine waits for this reconcile. The write goes on."""
        try:
            async with asyncio.timeout(BORROWERS_PATIENCE):
                await self._children.writes.perform(child_key(machine), action, writes.perform)
        except TimeoutError:
            outcome.outdated = True
