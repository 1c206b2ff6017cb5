"""The history of the host, the pods and the reports of one `Life`. `rules.py` has the laws about it.

The controller never reads this, and a crash does not lose it.
"""

from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Final

import attrs

from fivespot.core.api.common import condition
from fivespot.core.api.machine_status import Manner, ScheduledMachineStatus
from fivespot.core.decision import actions as act
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.want.override import Override
from fivespot.core.names import RECLAIM_HOLD, RECLAIM_REQUESTED
from tests.model import model
from tests.model.plain_node import states

if TYPE_CHECKING:
    from tests.model.life import Life

CLEAN_UP: Final = "k0s reset"


@attrs.define(kw_only=True)
class History:
    """Facts about the past. An instant is None if the thing does not last.

    Attributes:
        events: the reasons of the Events since the controller was last at rest.
        override: the one that applied then.
        missed_reset: whether the host was off when the controller deleted its Machine, and has not joined.
        killed_while_off: when the kill switch did that. It waits for no status, so this counts as a missed
            reset only if the controller can store a status before the world moves on.
        warned: whether a Warning has named the clean-up command since the ScheduledMachine was deleted.
        reclaimed: whether the owner of this host has ever asked for it.
        restored_hold: whether the manifest came with the copy of a hold on this host, which is not released.
        asked_at: when the owner last asked for the host.
        said_at: when the provider last changed its answer.
        untimed: whether a cause has left no time in an object, and no status was stored since.
        noticed_at: when the first status after such a cause was stored, or after one that showed no lending.
        wanted_at: the last instant at which the host was known to be wanted.
        refused_since: since when each reconcile has had an eviction refused.
        waiting_since: since when the controller has rested while another machine has the wanted host.
        failed_at: when the Machine failed, or was condemned, before its Node was Ready.
        replacements: how many such Machines in a row the controller has deleted.
        latency: that of a reclaim, as the last step has measured it.
        clock_was_set: whether the controller's wall clock was ever set.
        causes: the reasons to end a pod that the world has had since the stored removal began, else now.
        deleted_at: when the last Machine was deleted, if a reconcile has seen that.
        stopped_at: when the controller first deleted a pod in the present removal, by the monotonic clock.
        was_forced: whether that deletion was forced, so that no kubelet confirms the end.
        stop_has_failed: whether a pod's deletion has failed in the present removal.
        arrivals: when each pod has arrived on the closed plain Node, by its uid.
        outlasted_node: the uids of the pods that were on the plain Node when it registered again.
        needs_cordon: whether the controller has ended a pod there whose creator heeds only a cordon.
        may_stay_cordoned: whether the taint has failed to keep pods out since the Node was last opened.
        held_on: the uid of the Node whose loan a reclaim has last ended.
        stripped: whether our taint was removed during a drain or after it, since the last rest.
    """

    events: frozenset[str] = frozenset()
    override: Override | None = None
    missed_reset: bool = False
    killed_while_off: datetime | None = None
    warned: bool = False
    reclaimed: bool = False
    restored_hold: bool = False
    asked_at: datetime | None = None
    said_at: datetime | None = None
    untimed: bool = False
    noticed_at: datetime | None = None
    wanted_at: datetime | None = None
    refused_since: datetime | None = None
    waiting_since: datetime | None = None
    failed_at: datetime | None = None
    replacements: int = 0
    latency: timedelta | None = None
    clock_was_set: bool = False
    causes: frozenset[act.PodEndCause] = frozenset()
    deleted_at: datetime | None = None
    stopped_at: float | None = None
    was_forced: bool = False
    stop_has_failed: bool = False
    arrivals: Mapping[str, datetime] = attrs.field(factory=dict)
    outlasted_node: frozenset[str] = frozenset()
    needs_cordon: bool = False
    may_stay_cordoned: bool = False
    held_on: str = ""
    stripped: bool = False

    def restored(self, life: Life, *, released: bool) -> History:
        """Return the history of the new ScheduledMachine that a restore creates."""
        held = RECLAIM_HOLD in life.fake.machine.metadata.annotations and self.reclaimed and not released
        return History(
            reclaimed=self.reclaimed,
            restored_hold=held,
            said_at=self.said_at,
            untimed=True,
            wanted_at=self.wanted_at,
            clock_was_set=self.clock_was_set,
            arrivals=self.arrivals,
            held_on=self.held_on,
            may_stay_cordoned=self.may_stay_cordoned,
        )

    def note_restart(self, life: Life) -> None:
        """Record that the controller has forgotten the pods, unless status has them."""
        shutdown = life.view.status.shutdown
        self.was_forced &= bool(shutdown and shutdown.remaining_pods)
        if life.plain:
            self.needs_cordon &= not life.lent
            found = condition(life.view.status.conditions, "NodeUndisturbed")
            reported = found is not None and found.reason == "PodsOnClosedNode"
            self.refused_since = self.refused_since if life.lent or reported else None

    def note_report(self, life: Life, events: tuple[act.Event, ...]) -> None:
        """Record a status that is stored, with its Events."""
        if self.killed_while_off == life.now and life.host_is_killed and _is_seen_off(life):
            self.missed_reset = True
        if self.untimed or not _shows_lending(life.view.status):
            self.untimed, self.noticed_at = False, life.now
        if life.nodes and life.view.status.provisioning is None:
            # After a restore or a cancelled removal, nothing shows that this Node was never Ready.
            self.failed_at = None
        self.events |= {event.reason for event in events}
        if life.fake.machine.metadata.deleting:
            warnings = (event for event in events if event.severity is act.EventType.WARNING)
            self.warned |= any(CLEAN_UP in event.message for event in warnings)

    def note_action(self, life: Life, action: act.Action) -> None:
        """Record an action that is about to take effect."""
        if isinstance(action, act.EvictPod | act.DeletePod):
            self.needs_cordon |= any(pod.uid == action.uid and pod.placed for pod in life.fake.pods)
        if isinstance(action, act.DeletePod) and self.stopped_at is None and not life.plain:
            self.stopped_at, self.was_forced = life.monotonic, action.grace_seconds == 0
        if states.ends_loan(action):
            record = life.view.status.reclaim
            self.held_on = life.fake.node.uid if record is not None and record.state is not None else ""
        if states.opens(life.fake.node, action) or states.begins_loan(action):
            self.needs_cordon = self.stripped = False
        if not deletes_machine(life, action):
            return
        self.deleted_at = life.now
        if _is_seen_off(life) and life.host_is_killed:
            self.killed_while_off = life.now
        elif _is_seen_off(life):
            self.missed_reset = True
        if self.failed_at is not None and life.wanted == "Active":
            self.replacements += 1
        self.failed_at = None

    def note_world(self, life: Life) -> None:
        """Record what the controller is about to see."""
        earlier = self.causes if life.view.status.shutdown is not None else frozenset()
        self.causes = (earlier - {act.PodEndCause.DRAIN_TIMEOUT}) | _causes(life)
        shutdown, node = life.view.status.shutdown, life.fake.node
        is_stored = shutdown is not None and (shutdown.manner is Manner.NOW or not self.was_forced)
        is_asked = life.host_is_killed or (node is not None and states.is_asked_back(node))
        if life.fake.capi is None or not (is_stored or is_asked):  # the removal is over, or was withdrawn
            self.stopped_at, self.was_forced, self.stop_has_failed = None, False, False
        if "disabled" in life.edits:
            self.restored_hold = False  # `enabled: false` releases a hold
        if (record := life.view.status.reclaim) is not None and record.owner_done_at is not None:
            self.restored_hold = False  # `owner_laws.py` says when the owner may end one
        if life.plain:
            pods = [pod for pod in life.fake.pods if not pod.daemon]
            arrived = not life.lent and (states.is_open(life.fake.node) or any(map(states.works, pods)))
            before = self.may_stay_cordoned and not life.view.status.ready
            self.may_stay_cordoned = before or arrived or any(pod.placed for pod in pods)
        if life.fake.capi is not None:
            self.deleted_at = life.fake.capi.metadata.deleting_since

    def note_time(self, life: Life) -> None:
        """Record that the host is wanted now, unless it may be due back for an earlier cause."""
        node, due = life.fake.node, life.view.status.return_deadline or life.memory.return_deadline
        asked = node is not None and RECLAIM_REQUESTED in node.annotations
        overdue = any(end <= life.now for end in (life.ends_at, life.view.status.next_cleanup) if end)
        if due is None and not asked and not overdue and life.wanted == "Active":
            self.wanted_at = life.now

    def note_step(self, life: Life, *, refused: bool, failed: bool) -> None:
        """Record a reconcile. `refused`: a budget has refused an eviction. `failed`: an action has."""
        if failed and self.needs_cordon:
            # No pod waits for a cordon that has failed. The next one brings it.
            self.needs_cordon = life.lent or life.fake.node.unschedulable
        self.refused_since = (self.refused_since or life.now) if refused else None
        if not waits_for_host(life):
            self.waiting_since = None
        if life.wanted != "Active" or life.fake.machine.status.ready:
            self.replacements = 0
        if life.fake.capi is None:
            self.failed_at = self.killed_while_off = None
        if life.fake.machine.status.ready and life.fake.node is not None and life.fake.node.ready:
            self.missed_reset = False
        self.note_time(life)

    def note_rest(self, life: Life) -> None:
        """Record a reconcile that has changed nothing."""
        self.events, self.override, self.stripped = frozenset(), life.override, False
        if waits_for_host(life):
            self.waiting_since = self.waiting_since or life.now


def _drain_has_timed_out(life: Life) -> bool:
    status = life.view.status
    returned = condition(status.conditions, "NodeRemoved")
    if life.plain and not life.lent:
        return True  # see `each_pod_on_a_closed_node_has_its_own_time`
    starts = (
        status.shutdown and status.shutdown.started_at,
        returned and returned.status == "Unknown" and returned.last_transition_time,
    )
    limit = timedelta(seconds=life.view.intent.node_drain_timeout.seconds)
    return any(life.history.clock_was_set or life.now >= at + limit for at in starts if at)


def _causes(life: Life) -> set[act.PodEndCause]:
    capi, cluster, override = life.fake.capi, value_of(life.fake.cluster), life.override
    spot, ours = life.view.status.spot_schedule, life.fake.infrastructure
    taken_out = (
        "disabled" in life.edits,
        life.fake.machine.metadata.deleting,
        override is not None and not override.active,
        cluster is not None and cluster.deleting,
        life.plain and states.must_finish(life.fake.node, life.view.status),
    )
    node = life.fake.node
    faulty = capi is not None and (
        capi.failure or capi.unhealthy or life.outdated or (ours and not ours.host)
    )
    unsteady = spot is not None and spot.ignored_answer is not None
    # With `awayFor`, a Node that no agent has vouched for is drained, and only a new answer cancels a drain.
    for_owner = life.kept_until is not None or ("away" in life.edits and not life.view.status.ready)
    ended = unsteady or not model.RESOLVED.get(life.says, spot is not None and spot.active)
    present = {
        act.PodEndCause.SCHEDULE: ended or for_owner,
        act.PodEndCause.HOST_STOPS: states.host_stops(node),
        act.PodEndCause.OPERATOR: any(taken_out),
        act.PodEndCause.REPLACEMENT: faulty,
        act.PodEndCause.LEFT_OVER: not life.lent or act.Part.NODE in life.cache,
        act.PodEndCause.DRAIN_TIMEOUT: _drain_has_timed_out(life),
        act.PodEndCause.RECLAIM: life.history.reclaimed
        or (life.plain and node is not None and states.is_asked_back(node)),
        act.PodEndCause.KILL_SWITCH: life.host_is_killed,
    }
    return {cause for cause, holds in present.items() if holds}


def _shows_lending(status: ScheduledMachineStatus) -> bool:
    """Return whether a status says that the host is lent and wanted, or when it is due back."""
    scheduled = condition(status.conditions, "Scheduled")
    wanted = scheduled is not None and scheduled.status == "True" and status.shutdown is None
    return status.return_deadline is not None or (wanted and is_lent(status))


def _is_seen_off(life: Life) -> bool:
    return life.fake.node is not None and not life.fake.node.reachable and life.sees_everything


def deletes_machine(life: Life, action: act.Action) -> bool:
    """Return whether an action begins the deletion of the Machine that exists."""
    capi = life.fake.capi
    if not isinstance(action, act.Delete) or capi is None or capi.metadata.deleting:
        return False
    return action.target.uid == capi.metadata.uid


def waits_for_host(life: Life) -> bool:
    """Return whether a wanted machine has no Machine, because another one has its host."""
    twin = life.twin
    if life.permanent is None and (twin is None or twin.fake.capi is None):
        return False
    return life.fake.capi is None and should_join(life)


def should_join(life: Life) -> bool:
    """Return whether the host is wanted by a steady answer, nothing is paused, and all can be read."""
    spot = life.view.status.spot_schedule
    steady = spot is None or spot.ignored_answer is None
    return steady and life.wanted == "Active" and not life.paused and life.sees_everything
