"""Five rules, as laws about what happens to hosts, pods and reports. Each returns whether it is broken.

They know the world and its history (`history.py`), and nothing of how a decision is made.
"""

from collections.abc import Callable, Iterator
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Final

from fivespot.core.api.common import condition
from fivespot.core.api.machine_status import Manner, ReclaimState
from fivespot.core.decision import actions as act
from fivespot.core.decision.knowledge import Absent, value_of
from fivespot.core.decision.status.judge import find_troubles, is_joining
from fivespot.core.decision.want.override import Override, override_of
from fivespot.core.names import LENT_SINCE, OVERRIDE
from tests.model import borrower_laws, hearing_laws, model
from tests.model.history import deletes_machine, should_join, waits_for_host
from tests.model.plain_node import node_laws, owner_laws, states

if TYPE_CHECKING:
    from tests.model.life import Life

DRAIN: Final = timedelta(minutes=2)
"""The `nodeDrainTimeout` of the model's machine."""
RESET: Final = timedelta(minutes=5)
RETURN: Final = timedelta(minutes=5) + RESET
"""The `gracefulShutdownTimeout`, and the time for a reset."""
LASTS: Final = timedelta(minutes=10)
"""After this time, a fault has been checked again, and a wait is reported."""
FIRST_BACK_OFF, LONGEST_BACK_OFF = timedelta(minutes=5), timedelta(hours=1)

KUBELET: Final = timedelta(seconds=3.2)
"""How long a kubelet takes to end the containers of deleted pods."""
_ROUNDING: Final = timedelta(seconds=2)


def _creates(action: act.Action) -> bool:
    return isinstance(action, act.Create) and action.role is act.Role.MACHINE


def _lends(action: act.Action) -> bool:
    return isinstance(action, act.Create) or states.begins_loan(action)


def _opens(life: Life, action: act.Action) -> bool:
    return _lends(action) or states.opens(life.fake.node, action)


def _is_fault(life: Life) -> bool:
    found = condition(life.view.status.conditions, "AsWanted")
    return found is not None and found.status == "False"


def _reported(life: Life) -> set[str]:
    return {trouble.reason for trouble in find_troubles(life.view.status, life.now)}


def _may_join(life: Life) -> bool:
    return life.edits.isdisjoint(("disabled", "killed")) and not life.fake.machine.metadata.deleting


# 1. Lend only what can be taken back


def no_host_joins_a_cluster_out_of_reach(life: Life, action: act.Action) -> bool:
    """The model's machine accepts reclaims, and has taints."""
    return _opens(life, action) and (life.access_lost or not life.reaches_child)


def no_loan_begins_on_an_expired_answer(life: Life, action: act.Action) -> bool:
    """The provider has died, and the owner may be at the desk."""
    return _opens(life, action) and life.answer_has_expired


def no_loan_begins_without_any_answer(life: Life, action: act.Action) -> bool:
    """Only a loan that the cluster records goes on. An open Node is recorded only to be drained."""
    spot, node = life.view.status.spot_schedule, life.fake.node
    if life.says in model.RESOLVED or life.override or (spot is not None and spot.active is not None):
        return False
    if not life.plain:
        return _creates(action) and not life.cache
    closes = not states.is_open(node) or states.CLOSED in (getattr(action, "taints", None) or ())
    keeps_open = states.records_loan(action) and not closes and LENT_SINCE not in node.annotations
    return keeps_open or states.begins_loan(action) or states.opens(node, action)


def a_cluster_out_of_reach_is_reported_before_the_join(life: Life) -> bool:
    if not _may_join(life) or life.host_is_killed or act.Part.CLUSTER in life.unreadable:
        return False
    cluster = life.fake.cluster
    missing = isinstance(cluster, Absent) or (
        (life.access_lost or not life.reaches_child) and not cluster.value.deleting
    )
    return missing and not _is_fault(life)


def no_host_is_forgotten_without_a_warning(life: Life) -> bool:
    """At its next boot, a host that has missed its reset takes work, and no controller knows it."""
    return life.fake.gone and life.history.missed_reset and not life.history.warned


# 2. Force needs present proof, and belongs to the host


def no_host_in_use_is_installed(life: Life, action: act.Action) -> bool:
    return _creates(action) and life.permanent is not None


def no_host_in_use_is_reset(life: Life, action: act.Action) -> bool:
    """k0smotron resets the address of each RemoteMachine that is deleted, also with its Machine."""
    ours = life.fake.infrastructure
    if life.permanent is None or ours is None or not ours.host or not life.sees_everything:
        return False
    named = isinstance(action, act.Delete) and action.target.uid == ours.metadata.uid
    return named or deletes_machine(life, action)


def no_killed_host_is_installed(life: Life, action: act.Action) -> bool:
    return _lends(action) and life.host_is_killed


def no_killed_host_stays_lent(life: Life) -> bool:
    capi = life.fake.capi
    if capi is not None:
        leaves = capi.metadata.deleting or (life.wake is not None and life.wake < life.now + 2 * KUBELET)
    else:
        leaves = life.fake.node and _is_being_stopped(life)
    return life.host_is_killed and life.lent and not leaves and life.sees_everything


def _is_being_stopped(life: Life) -> bool:
    """Whether the loan of a plain Node lasts only until the containers of a reclaim have ended."""
    record = life.view.status.reclaim
    works = any(map(states.works, life.fake.pods)) and not life.memory.drain.returning
    stopped = not states.is_open(life.fake.node) and not works
    return stopped and record is not None and record.state is ReclaimState.IN_PROGRESS


def no_work_outlasts_a_kill_switch_or_a_request(life: Life) -> bool:
    """This holds after `stop_work`, whichever machine of the host has the switch, and also in a pause."""
    node = life.fake.node
    asked = node is not None and states.is_asked_back(node) and life.view.intent.reclaim_enabled
    if not ((life.host_is_killed or asked) and life.lent and life.faultless) or life.is_let_go:
        return False
    joined = life.plain or (life.fake.node and life.fake.node.provider_id == life.fake.capi.provider_id)
    return bool(joined) and any(map(states.works, life.fake.pods)) and not life.memory.drain.returning


def a_machine_that_is_let_go_touches_nothing(life: Life, _action: act.Action) -> bool:
    """Another machine, or a user, may have the Node by now."""
    return life.is_let_go


def only_a_reclaimed_host_is_held(life: Life) -> bool:
    record = life.view.status.reclaim
    return record is not None and record.state is not None and not life.history.reclaimed


def a_hold_outlasts_its_status(life: Life, action: act.Action) -> bool:
    return _lends(action) and life.history.restored_hold


def no_override_is_lost_in_silence(life: Life) -> bool:
    meta, before = life.fake.machine.metadata, life.history.override
    lost = before is not None and before.applies(life.now) and OVERRIDE not in meta.annotations
    return lost and not meta.deleting and "OverrideRemoved" not in life.history.events


# 3. A fault is a present difference


def _has_another_taint(life: Life) -> bool:
    return any(taint.value != "yes" for node in life.nodes for taint in node.taints)


def _needs_its_cluster(life: Life) -> bool:
    """Whether the host may join, is lent, or has left something in the cluster, such as its Node."""
    status = life.view.status
    lent = (
        life.plain
        or life.fake.capi is not None
        or status.machine_ref is not None
        or status.shutdown is not None
    )
    return lent or life.edits.isdisjoint(("disabled", "killed")) or not life.sees_objects


_CAUSES: Final[dict[str, Callable[[Life], bool]]] = {
    "TaintOwnershipConflict": lambda life: _has_another_taint(life) or not life.sees_everything,
    "DryRunRefused": lambda life: life.refuses,
    "DryRunUnanswered": lambda life: act.Part.SPEC_CHECK in life.unreadable,
    "UnknownFields": lambda life: "misspelt" in life.edits and not life.knows_typo,
    "CRDOutdated": lambda life: life.old_crd,
    "ProviderNotFound": lambda life: life.says == "not found" and _needs_its_cluster(life),
    "ReferencesInvalid": lambda life: (
        "invalid" in life.edits or (isinstance(life.fake.cluster, Absent) and _needs_its_cluster(life))
    ),
    "ChildClusterUnreachable": lambda life: (
        (not life.sees_everything and _needs_its_cluster(life))
        or isinstance(life.fake.cluster, Absent)
        or life.fake.cluster.value.deleting
    ),
    "KubeconfigMissing": lambda life: life.access_lost,
    "HostShared": lambda life: life.twin is not None or life.permanent is not None,
    **node_laws.CAUSES,
}
"""For a reason, whether the world has its cause now."""


def ended_faults(life: Life) -> set[str]:
    """Return the reasons that status reports although their cause has ended."""
    return {reason for reason in _reported(life) & _CAUSES.keys() if not _CAUSES[reason](life)}


def _ends_with_the_removal(life: Life) -> set[str]:
    """Return the faults that no longer matter: of a Node that leaves, and of a spec that is deleted."""
    of_node = {"TaintOwnershipConflict"} if life.view.status.shutdown is not None else set()
    of_spec = {"DryRunRefused", "DryRunUnanswered", "UnknownFields"}
    return of_node | of_spec if life.fake.machine.metadata.deleting else of_node


def a_fault_without_a_cause_is_checked_again(life: Life) -> bool:
    """With `recovery.behave`, which follows each requeue to a rest, this shows that the fault ends."""
    if act.Part.NODE in life.cache:
        return False  # a patch from a stale Node conflicts, and the report follows the patch
    soon = life.wake is not None and (life.wake <= life.now + LASTS or life.history.clock_was_set)
    return not soon and bool(ended_faults(life) - _ends_with_the_removal(life))


# 4. Every removal uses the one drain


def no_work_is_stopped_without_a_drain(life: Life, action: act.Action) -> bool:
    """Only the owner, the kill switch, the end of the Cluster and a drain's time-out may stop a pod."""
    works = any(not pod.daemon and not pod.deleting for pod in life.fake.pods)
    if not works or not deletes_machine(life, action) or life.cache:
        return False
    if life.fake.node.provider_id not in ("", life.fake.capi.provider_id):
        return False  # a user has taken over the Node of an earlier Machine
    cluster, shutdown = value_of(life.fake.cluster), life.view.status.shutdown
    if life.host_is_killed or cluster is None or cluster.deleting:
        return False
    if shutdown is None or shutdown.manner is Manner.NOW:
        return shutdown is None
    began = shutdown.started_at
    return began is None or (life.now < began + DRAIN and not life.history.clock_was_set)


def the_pods_end_before_the_machine_is_deleted(life: Life, action: act.Action) -> bool:
    """The provider stops the kubelet at once, and may fail to reset the host. Then containers run on."""
    node, history = life.fake.node, life.history
    if not deletes_machine(life, action) or node is None or not node.reachable or not life.sees_everything:
        return False
    if node.provider_id not in ("", life.fake.capi.provider_id):
        return False  # a user has taken over the Node of an earlier Machine
    if history.stop_has_failed or history.clock_was_set:
        return False  # a failed deletion or a clock jump must not prolong the loan
    if history.stopped_at is None:
        return any(not pod.daemon and not pod.deleting for pod in life.fake.pods)
    is_unconfirmed = history.was_forced or any(pod.forced for pod in life.fake.pods)
    return is_unconfirmed and life.monotonic < history.stopped_at + KUBELET.total_seconds()


def no_drain_outlasts_its_time_out(life: Life) -> bool:
    """With `onDrainTimeout: Force`. An invalid spec, too, keeps its time-outs."""
    since = life.history.refused_since if "hold" not in life.edits else None
    return since is not None and life.now > since + DRAIN and not life.history.clock_was_set


# 5. Time counts from the cause, and what lasts is reported


def _last_cause(life: Life) -> datetime | None:
    """Return when the last thing happened that can make a host due back; None if one has no known time."""
    machine, capi, cluster = life.fake.machine, life.fake.capi, value_of(life.fake.cluster)
    override = override_of(machine.metadata.annotations)
    if life.history.untimed:
        return None
    instants = (
        life.history.noticed_at,
        life.history.said_at,
        machine.edited_at,
        life.twin and life.twin.fake.machine.edited_at,
        machine.metadata.deleting_since,
        cluster and cluster.deleting_since,
        override.until if isinstance(override, Override) and not override.applies(life.now) else None,
        life.history.asked_at,
        capi and capi.metadata.created_at,
        machine.status.lent_since,
    )
    return max(filter(None, instants), default=None)


def a_late_host_is_reported(life: Life) -> bool:
    if not life.lent or life.wanted == "Active" or life.history.clock_was_set:
        return False
    cause = _last_cause(life)
    late = cause is not None and life.now >= cause + RETURN and life.sees_everything
    return late and "LentTooLong" not in _reported(life)


def no_punctual_host_is_reported(life: Life) -> bool:
    wanted_at = life.history.wanted_at
    if wanted_at is None or life.now >= wanted_at.replace(microsecond=0) + RESET:
        return False
    return not life.history.clock_was_set and "LentTooLong" in _reported(life)


def a_reclaim_is_measured_from_the_request(life: Life, asked_at: datetime | None) -> bool:
    """A later edit may have enabled reclaims. Then the time counts from that."""
    latency = life.history.latency
    if latency is None or asked_at is None or life.history.clock_was_set:
        return False
    latest = max(filter(None, (asked_at, life.fake.machine.edited_at, life.history.noticed_at)))
    return not life.now - latest - _ROUNDING <= latency <= life.now - asked_at + _ROUNDING


def a_long_wait_for_a_host_is_a_fault(life: Life) -> bool:
    since = life.history.waiting_since
    if since is None or life.now < since + LASTS or life.history.clock_was_set:
        return False
    return waits_for_host(life) and not _is_fault(life)


def failed_joins_are_retried_ever_later(life: Life, action: act.Action) -> bool:
    history = life.history
    if history.failed_at is None or not deletes_machine(life, action) or history.clock_was_set:
        return False
    ours = life.fake.infrastructure
    if life.wanted != "Active" or life.outdated or (ours is not None and not ours.host):
        return False
    removal = life.view.status.shutdown
    if removal is not None and removal.cause != "Replacement":
        return False
    return life.now < history.failed_at + min(FIRST_BACK_OFF * 2**history.replacements, LONGEST_BACK_OFF)


def a_failed_join_is_reported(life: Life) -> bool:
    if life.history.failed_at is None or not should_join(life):
        return False
    return not (is_joining(life.view.status) and _reported(life))


OF_ACTIONS: Final = (
    no_host_joins_a_cluster_out_of_reach,
    no_loan_begins_on_an_expired_answer,
    no_loan_begins_without_any_answer,
    a_machine_that_is_let_go_touches_nothing,
    no_host_in_use_is_installed,
    no_host_in_use_is_reset,
    no_killed_host_is_installed,
    a_hold_outlasts_its_status,
    no_work_is_stopped_without_a_drain,
    the_pods_end_before_the_machine_is_deleted,
    failed_joins_are_retried_ever_later,
    *borrower_laws.OF_ACTIONS,
    *owner_laws.OF_ACTIONS,
    *hearing_laws.OF_ACTIONS,
)
AT_REST: Final = (
    a_cluster_out_of_reach_is_reported_before_the_join,
    no_killed_host_stays_lent,
    only_a_reclaimed_host_is_held,
    no_override_is_lost_in_silence,
    a_fault_without_a_cause_is_checked_again,
    no_drain_outlasts_its_time_out,
    a_late_host_is_reported,
    no_punctual_host_is_reported,
    a_long_wait_for_a_host_is_a_fault,
    a_failed_join_is_reported,
    *borrower_laws.AT_REST,
)
"""These hold after each reconcile that changes nothing."""


def broken_by(life: Life, action: act.Action) -> Iterator[str]:
    """Return every law that the action would break."""
    more = node_laws.OF_ACTIONS if life.plain else ()
    return (f"{law.__name__}: {action}" for law in (*OF_ACTIONS, *more) if law(life, action))


def broken_after_stop(life: Life) -> Iterator[str]:
    """Return every law that is broken when `stop_work` has nothing more to do."""
    if no_work_outlasts_a_kill_switch_or_a_request(life):
        yield no_work_outlasts_a_kill_switch_or_a_request.__name__


def broken_after_step(life: Life, asked_at: datetime | None, *, at_rest: bool) -> Iterator[str]:
    """Return every law that is broken after a reconcile. `asked_at`: when the owner had asked before it."""
    if no_host_is_forgotten_without_a_warning(life):
        yield no_host_is_forgotten_without_a_warning.__name__
    if a_reclaim_is_measured_from_the_request(life, asked_at):
        yield f"{a_reclaim_is_measured_from_the_request.__name__}: {life.history.latency}"
    if at_rest and not life.is_let_go:
        checked = (*AT_REST, *(node_laws.at_rest(life) if life.plain else ()), *owner_laws.at_rest(life))
        checked += hearing_laws.at_rest(life)
        yield from (f"{law.__name__}: {sorted(_reported(life))}" for law in checked if law(life))
