"""The ports: all that the controller and the agent need from outside. Adapters implement them.

| side | port | adapter |
| --- | --- | --- |
| time | TimeSource, Clock | `adapters/clock.py` |
| cluster | Observer, Performer, StatusWriter, SlotAllocator | `adapters/kube/control/machine/` |
| metrics | ReconcileMetrics | `adapters/telemetry/metrics.py` |
| node | ExecSource | `adapters/node/` |
| node | ReclaimRequester | `agent/kube/client.py` |

`core/library/simulation/fake_ports.py` implements those of the reconcile a second time, in memory.
The ports name no client library, process or socket. The agent imports this module, so it loads no other.
"""

from collections.abc import Sequence
from datetime import datetime
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from fivespot.core.agent.node import NodeState
    from fivespot.core.api.machine_status import ScheduledMachineStatus, SpotScheduleStatus
    from fivespot.core.decision.actions import Decision, Group, Part
    from fivespot.core.decision.observation import MachineView, Observation, Slot
    from fivespot.core.decision.status.metrics import ReclaimTimes
    from fivespot.core.protocol.heartbeat import Heartbeat
    from fivespot.core.reconcile.caps import Stage
    from fivespot.core.reconcile.memory import Memory
    from fivespot.core.reconcile.outcome import Outcome


class TimeSource(Protocol):
    """The source of time. Decisions never read it: their caller does, and passes the instant."""

    def now(self) -> datetime:
        """Return the present instant in UTC. It jumps in either direction when the system clock is set."""

    def monotonic(self) -> float:
        """Return seconds that never decrease, from an arbitrary origin; for intervals, deadlines and ages."""


class Clock(TimeSource, Protocol):
    """A source of time on which a program can wait."""

    async def sleep_until(self, when: datetime | float) -> None:
        """Return once `now()` has reached an instant, or `monotonic()` a reading; at once if it already has.

        It notices a clock that jumped, or a suspended machine, within 60 s.
        """


# The cluster


class Observer(Protocol):
    """Reads the management and the child cluster. A part that cannot be read is Unknown; nothing raises."""

    def follow(self, machine: MachineView, memory: Memory) -> bool:
        """Start the watches that the machine needs now. Return whether one of them has not synced yet.

        `memory` is what the controller remembers of the machine between reconciles. While the result is true,
        the reconcile waits for a limited time, so that it does not decide from empty caches.
        """

    def observe(self, machine: MachineView, memory: Memory) -> Observation:
        """Return an observation of the machine from the caches, without an API request."""

    async def confirm(self, obs: Observation, parts: Sequence[Part]) -> Observation:
        """Return the observation with these parts read from the API server instead of the caches.

        A decision asks for this before a step that must not rest on stale data.
        """


class Performer(Protocol):
    """Performs actions on the clusters. The next observation shows each change."""

    async def perform(self, machine: MachineView, groups: tuple[Group, ...]) -> Outcome:
        """Send the API requests of a decision, group after group, and return how they have ended.

        If an action of a group that is marked `required` fails, the later groups are skipped.
        """


class StatusWriter(Protocol):
    """Stores the status of a decision, and then publishes its Events."""

    def earliest_status_write_at(self, view: MachineView, now: float) -> float:
        """Return the earliest monotonic time to write a status that no action depends on.

        The time is later than `now` if another program keeps overwriting our status.
        """

    async def write(self, view: MachineView, decision: Decision, memory: Memory) -> bool:
        """Write the decision's status, and return whether it is stored.

        Return False if the machine has changed or is gone. Any other failure raises an error.
        """


class SlotAllocator(Protocol):
    """Limits how many machines join or drain at once."""

    def ask(self, stage: Stage, machine: MachineView, *, failed: bool = False) -> Slot | None:
        """Request a slot for the machine to join or to drain, and return GRANTED or WAITING.

        Return None if the allocator has not decided yet; it enqueues the machine after its decision. `failed`
        says that the machine's last attempt has failed, so other machines get a slot first.
        """

    def cancel_request(self, key: str, status: ScheduledMachineStatus | None) -> None:
        """Record that a machine needs no new slot, because it begins neither a join nor a drain.

        The machine keeps its present slot only while `status` shows a join or a drain in progress. `status`
        is None if the machine is gone.
        """

    def refused(self, key: str) -> None:
        """Free the slot of a machine that the API server refuses to create, so that another one may join."""


class ReconcileMetrics(Protocol):
    """Records the metrics of a reconcile that cannot be derived from status."""

    def resolved(self, machine: MachineView, answer: SpotScheduleStatus | None) -> None:
        """Count in the metrics that a reconcile has read the machine's schedule, or has failed to.

        `answer` is the result, in the form of `status.spotSchedule`. If it is None, nothing is counted.
        """

    def record_reclaim_times(self, times: ReclaimTimes) -> None:
        """Record in the metrics how long it took to give a host back, once its loan has ended."""


# The node


class ExecSource(Protocol):
    """Tells the agent which programs start.

    Attributes:
        announces: whether each pid comes from an event of the kernel. If so, the process did execute the
            program that its name shows, even if it has exited since.
    """

    announces: bool

    def wait(self, timeout: float) -> int | None:
        """Return the pid of the next process that has executed another program; None after `timeout` seconds.

        Raises:
            EventsLost: programs have started without an event. The source continues to work.
        """

    def close(self) -> None:
        """Stop watching for programs that start."""


class ReclaimRequester(Protocol):
    """The agent's client for its Node: reads it, and writes requests and heartbeats on it.

    A failure raises a FivespotError.

    Attributes:
        name: the name of the Node.
        kubeconfig: where the credentials of the last request came from.
    """

    name: str
    kubeconfig: str

    def read(self) -> NodeState:
        """Return the Node as it is now."""

    def request_reclaim(self, node: NodeState, reason: str, at: datetime) -> NodeState:
        """Write a reclaim request on the Node, and return the updated Node.

        This fails if the Node has changed since `node` was read.
        """

    def write_kept_until(self, node: NodeState, until: datetime, now: datetime) -> NodeState:
        """Write on the Node until when the owner keeps the host (`request --until`); return the updated Node.

        This fails if the Node has changed since `node` was read.
        """

    def renew_heartbeat(self, node: NodeState, beat: Heartbeat, at: datetime) -> NodeState:
        """Write the heartbeat on the Node, and return the updated Node."""
