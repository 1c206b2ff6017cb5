"""The port `Performer`: one write for each action, with the precondition that the action names.

The response of every write updates the cache, so that the next reconcile sees the change. An action that
fails raises `StepFailed`. The next observation contains it as its `Failure`.

A write to a Node that another program keeps undoing is left out until it is due, so that the two do not fight
at full speed. The later groups run as if it had been written and undone, so pods are still evicted.
"""

import asyncio
import time
from collections.abc import Callable

import attrs

from fivespot.adapters.kube.client.errors import ApiError, Conflict, KindNotServed
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Resource
from fivespot.adapters.kube.control.machine.child_writes import ChildWrites
from fivespot.adapters.kube.control.machine.children import Child, Children, child_key
from fivespot.adapters.kube.control.machine.management_writes import ManagementWrites
from fivespot.adapters.kube.control.machine.running_writes import Send
from fivespot.adapters.kube.control.machine.urgent_deadline import UrgentDeadline
from fivespot.adapters.kube.runtime.watches import Watches
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.api import reasons
from fivespot.core.decision import actions as act
from fivespot.core.decision.knowledge import Unknown, value_of
from fivespot.core.decision.node.patch import NodeWrite
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.policy import DEFAULT_POLICY, Policy
from fivespot.core.reconcile.outcome import Outcome, StepFailed
from fivespot.core.reconcile.repeats import changes_of
from fivespot.core.reconcile.urgency import BORROWER_WRITE_TIMEOUT, URGENT_TIMEOUT, Urgency, urgency_of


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
    _policy: Policy = DEFAULT_POLICY
    _monotonic: Callable[[], float] = time.monotonic

    async def perform(self, machine: MachineView, groups: tuple[act.Group, ...]) -> Outcome:
        """Perform the groups in order until a required one fails, and the actions of each in parallel.

        If no action has failed, but another program keeps undoing the writes to the Node, report that as the
        failure.
        """
        outcome = Outcome()
        for group in groups:
            deadline = UrgentDeadline(group, self._policy)
            results = await asyncio.gather(
                *(self._perform_action(machine, action, outcome, deadline) for action in group.actions),
                return_exceptions=True,
            )
            may_continue = outcome.add(group, results)
            if not may_continue:
                break
        undone_writes_failure = self._children.pacing.failure(
            machine.metadata.key, urgent=self._is_urgent(machine)
        )
        outcome.failed = outcome.failed or undone_writes_failure
        return outcome

    def _is_urgent(self, machine: MachineView) -> bool:
        return self._urgent or urgency_of(machine) is Urgency.NOW

    async def _perform_action(
        self, machine: MachineView, action: act.Action, outcome: Outcome, deadline: UrgentDeadline
    ) -> None:
        """Send one action to its cluster. Turn each failure except a Conflict into StepFailed."""
        child = None  # the connection to the child cluster, if the action goes there
        try:
            if isinstance(action, act.ManagementAction):
                client = self._gateway.operations(urgent=self._urgent)
                await ManagementWrites(client, self._watches, self._machines).perform(machine, action)
            else:
                child = self._children.get(child_key(machine))
                if isinstance(child, Unknown):
                    raise StepFailed(action, child.reason, child.why)
                await self._write_to_child(machine, action, child, outcome, deadline)
                if isinstance(action, act.DeletePod):
                    outcome.deleted_at[action.uid] = self._monotonic()
        except Conflict:
            raise
        except TimeoutError as error:
            if isinstance(child, Child) and child.is_only_slow:
                message = "the child cluster deletes pods slowly, and this request is still pending"
                raise StepFailed(action, "Timeout", message) from error
            message = f"the child cluster has not answered for {URGENT_TIMEOUT:g} s"
            raise StepFailed(action, reasons.CHILD_CLUSTER_UNREACHABLE, message) from error
        except (ApiError, KindNotServed) as error:
            reason = error.reason if isinstance(error, ApiError) else "NotServed"
            retry_after = error.retry_after if isinstance(error, ApiError) else None
            message = f"{error}{child.remedy(error) if isinstance(child, Child) else ''}"
            raise StepFailed(action, reason or type(error).__name__, message, retry_after) from error

    async def _write_to_child(
        self,
        machine: MachineView,
        action: act.Action,
        child: Child,
        outcome: Outcome,
        deadline: UrgentDeadline,
    ) -> None:
        """For an urgent machine, raise TimeoutError at the deadline. The write goes on."""
        send = self._sender_unless_delayed(machine, action, child)
        if send is None:
            return  # the write is not due yet; a timer requeues the machine
        if isinstance(action, act.SetLabels):
            await self._set_labels(machine, action, send, outcome)
        elif self._is_urgent(machine):
            # The timeout also keeps the clean-up after a reclaim from hanging on an unreachable cluster.
            async with deadline.enforced(child):
                write_outcome = await self._children.writes.perform(child_key(machine), action, send)
            if write_outcome.evicted:
                deadline.extend_for_deletion()
            outcome.evicted |= write_outcome.evicted
            outcome.blocked += write_outcome.blocked
        else:
            await send(action, outcome)

    def _sender_unless_delayed(self, machine: MachineView, action: act.Action, child: Child) -> Send | None:
        """Return the function that sends an action to the child cluster; None if the action has to wait."""
        send = ChildWrites(child, child.gateway.operations(urgent=self._urgent), self._metrics).perform
        if not isinstance(action, NodeWrite) or (node := value_of(child.named(action.node))) is None:
            return send  # only writes to a cached Node are delayed
        pacing = self._children.pacing
        key = machine.metadata.key
        urgent = self._is_urgent(machine)
        write_history = pacing.history_of(key, node)
        changes = changes_of(action, node)
        if (due := write_history.waits_until(action, changes, pacing.now(), urgent=urgent)) is not None:
            pacing.enqueue_at(key, due)
            return None

        async def send_and_record(action: act.Action, outcome: Outcome) -> None:
            await send(action, outcome)
            write_history.wrote(changes, pacing.now(), urgent=urgent)

        return send_and_record

    async def _set_labels(
        self, machine: MachineView, action: act.SetLabels, send: Send, outcome: Outcome
    ) -> None:
        """Wait only briefly, because a new reclaim cannot start until this reconcile has ended."""
        try:
            async with asyncio.timeout(BORROWER_WRITE_TIMEOUT):
                await self._children.writes.perform(child_key(machine), action, send)
        except TimeoutError:
            # Treat the unfinished write like a failed precondition: a later reconcile reads the Node again.
            outcome.outdated = True
