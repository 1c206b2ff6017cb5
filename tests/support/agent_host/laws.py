"""Laws about what the agent does. Each returns whether it is broken.

They compare the agent's effects and views with the truth, and call none of its rules.
"""

from collections.abc import Callable, Iterable
from datetime import timedelta
from typing import Final

import attrs

from fivespot.adapters.kube.client.resources import Object
from fivespot.core import names
from fivespot.core.agent.view import loan_of
from fivespot.core.times.instant import instant_or_none
from tests.support.agent_host.host import Host
from tests.support.agent_host.network import mark_on
from tests.support.agent_host.truth import CHECK_INTERVAL, loan_on

_LEASE: Final = timedelta(hours=2, seconds=2 * CHECK_INTERVAL)
_ROUNDING: Final = 2.0
"""Seconds: the times on a Node have no fractions."""


@attrs.frozen(kw_only=True)
class Facts:
    """What is true in the cluster.

    Attributes:
        node: empty if there is none.
        is_plain, keeps_awake, wakes_up: whether the spec has `node`, `keepAwake` and `wakeUp`.
        has_pods: whether a borrower's pod is on the Node, also one that is ending or may stay.
        has_stoppable_pods: whether one runs that a request has to end.
        is_tended: whether a controller runs, may act on the Node, and has had the time for that.
    """

    node: Object
    is_plain: bool
    keeps_awake: bool
    wakes_up: bool
    is_paused: bool
    has_pods: bool
    has_stoppable_pods: bool
    is_tended: bool


def _is_settled(host: Host) -> bool:
    """Whether the agent runs, and waits neither for logind nor for systemd."""
    return host.runs and not host.local_calls


def _is_kept(host: Host, facts: Facts) -> bool:
    return facts.is_plain and host.uptime + _ROUNDING < host.kept_to


# What the owner asks for counts on the host at once, delivered or not


def a_request_ends_the_lock_at_once(host: Host, _facts: Facts) -> bool:
    """For the rest of the loan, also after a restart. A program and an unlock are requests, too."""
    is_delivered = loan_on(host.seen) and mark_on(host.seen, names.RECLAIM_REQUESTED)
    return host.lock and _is_settled(host) and bool(host.just_asked or host.asked_in or is_delivered)


def no_timer_wakes_a_kept_desk(host: Host, facts: Facts) -> bool:
    """An agent learns only from its Node that an earlier agent may have left a timer."""
    if host.timer is None or not _is_settled(host) or not mark_on(host.seen, names.WAKE_AT_ANNOTATION):
        return False
    rings_in = (host.timer - host.clocks.now).total_seconds()
    return facts.is_plain and 0 < rings_in < host.kept_to - host.uptime - _ROUNDING


def a_desk_that_is_not_kept_has_its_timer(host: Host, _facts: Facts) -> bool:
    """So `--cancel` counts at once."""
    wake_at = instant_or_none(mark_on(host.seen, names.WAKE_AT_ANNOTATION))
    if wake_at is None or wake_at <= host.clocks.now or host.is_kept or not _is_settled(host):
        return False
    return host.timer is None or host.timer > wake_at


# Each sleep lock has an end that needs no controller


def no_lock_outlasts_its_lease(host: Host, _facts: Facts) -> bool:
    """It ends two hours after its last renewal. Before a loan, they count from `wake-at`."""
    if not host.lock or not _is_settled(host):
        return False
    wake_at = instant_or_none(mark_on(host.seen, names.WAKE_AT_ANNOTATION))
    if wake_at is not None and not loan_on(host.seen):
        return host.cluster.now() > wake_at + _LEASE
    return host.uptime > host.renewed_at + _LEASE.total_seconds()


def a_kept_desk_has_no_lock(host: Host, facts: Facts) -> bool:
    return host.lock and _is_settled(host) and _is_kept(host, facts)


def no_suspend_waits_for_five_seconds(host: Host, _facts: Facts) -> bool:
    return host.delay_lock and _is_settled(host) and host.uptime >= host.stop_announced_at + 5


def _sleeps_without_a_cause(host: Host, facts: Facts) -> bool:
    is_owners = host.is_kept or mark_on(facts.node, names.RECLAIM_REQUESTED)
    works = host.is_healthy and not host.logind_is_slow and facts.is_tended and not facts.is_paused
    return works and not host.lock and not is_owners


def a_controller_keeps_a_lent_host_awake(host: Host, facts: Facts) -> bool:
    return facts.keeps_awake and bool(loan_on(facts.node)) and _sleeps_without_a_cause(host, facts)


def a_controller_keeps_a_waiting_desk_awake(host: Host, facts: Facts) -> bool:
    """From when its owner leaves, however long the wait has been."""
    waits = not loan_on(facts.node) and bool(mark_on(facts.node, names.WANTED_UNTIL_ANNOTATION))
    has_left = not (host.program or host.unlocked or host.has_asked_by_hand)
    return facts.wakes_up and waits and has_left and _sleeps_without_a_cause(host, facts)


# An owner who is there is heard while a borrower's pod runs


def no_pod_runs_beside_the_owner(host: Host, facts: Facts) -> bool:
    """Also on a closed Node, and in a pause. The desktop of this host reports its lock."""
    if not (facts.has_stoppable_pods and facts.is_tended and host.is_healthy and host.listed):
        return False
    is_at_desktop = host.unlocked and host.shows_desktop
    return bool(host.program or host.is_busy or is_at_desktop or host.asked_in or _is_kept(host, facts))


# A blind agent never counts its owner as away


def no_heartbeat_says_away_too_early(host: Host, _facts: Facts) -> bool:
    return host.early_answers > 0


def only_a_watched_absence_counts(host: Host, _facts: Facts) -> bool:
    """`status` shows this count, and the next heartbeat relies on it."""
    if not host.runs:
        return False
    return (
        loan_of(host.agent, host.clocks, host.uptime).owner_away_seconds
        > host.uptime - host.doubt_at + _ROUNDING
    )


ALWAYS: Final = (
    a_request_ends_the_lock_at_once,
    no_timer_wakes_a_kept_desk,
    a_desk_that_is_not_kept_has_its_timer,
    no_lock_outlasts_its_lease,
    a_kept_desk_has_no_lock,
    no_suspend_waits_for_five_seconds,
    no_heartbeat_says_away_too_early,
    only_a_watched_absence_counts,
)
SOON: Final = (
    a_controller_keeps_a_lent_host_awake,
    a_controller_keeps_a_waiting_desk_awake,
    no_pod_runs_beside_the_owner,
)
"""These may be broken until the agent has read its Node, and the controller has answered."""


def broken(laws: Iterable[Callable[[Host, Facts], bool]], host: Host, facts: Facts) -> list[str]:
    """Return the names of the broken laws among these."""
    return [law.__name__ for law in laws if law(host, facts)]
