"""The table of `plain_node/owner.py`: in each state of a plain Node, when its owner has the host.

The last sections have the annotations for its agent: the ask, and the times at which to wake the host.
"""

from datetime import datetime, timedelta
from typing import Any

import attrs
import pytest

from fivespot.core import names
from fivespot.core.agent.config.digest import expected_heartbeat
from fivespot.core.api.machine_status import Manner, Reclaim, ReclaimState, ScheduledMachineStatus, Shutdown
from fivespot.core.decision.decide import decide
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.node.agent_setup import agent_file
from fivespot.core.decision.observation import HeartbeatAge, Observation
from fivespot.core.decision.owner.host import HostReport
from fivespot.core.decision.plain_node.owner import owner_facts
from fivespot.core.decision.policy import DEFAULT_POLICY
from fivespot.core.protocol.features import AWAY_FOR
from fivespot.core.protocol.heartbeat import OwnerReport, heartbeat_for_feature
from fivespot.core.protocol.request import KEEP_REASON
from fivespot.core.times.instant import format_instant
from tests.model import model
from tests.model.model import NOW
from tests.model.observations import actions, condition, pod, with_meta, with_status
from tests.model.plain_node import states

SECOND, MINUTE, HOUR, WEEK = (timedelta(**{unit: 1}) for unit in ("seconds", "minutes", "hours", "weeks"))
MACHINE = model.machine(node={"name": states.NODE}, reclaim={"awayFor": "10m"})
_LISTED = expected_heartbeat(agent_file(MACHINE.spec))
AWAY = (_LISTED | heartbeat_for_feature(AWAY_FOR, answer=OwnerReport.AWAY)).words
THERE = (_LISTED | heartbeat_for_feature(AWAY_FOR)).words
UNASKED = {names.WANTED_UNTIL_ANNOTATION: None}


def desk(
    beat: str | None = AWAY,
    marks: dict[str, Any] | None = None,
    *,
    since: datetime | None = None,
    tainted: bool = True,
    ready: bool = True,
    cordoned: bool = False,
    removal: Shutdown | None = None,
    paused: bool = False,
    **parts: Any,
) -> Observation:
    """Return a wanted machine whose Node asks its agent. A mark that is None is missing."""
    wanted = {
        names.CLAIMED_BY_ANNOTATION: model.MARK,
        names.AWAY_FOR_ANNOTATION: "10m",
        names.WANTED_UNTIL_ANNOTATION: NOW + HOUR,
        names.AGENT_HEARTBEAT: beat,
        names.LENT_SINCE: since,
        **(marks or {}),
    }
    texts = {key: it if isinstance(it, str) else format_instant(it) for key, it in wanted.items() if it}
    node = attrs.evolve(
        states.registered(closed=tainted), annotations=texts, ready=ready, unschedulable=cordoned
    )
    meta = attrs.evolve(MACHINE.metadata, annotations={names.CAPI_PAUSED_ANNOTATION: ""} if paused else {})
    status = ScheduledMachineStatus(lent_since=since, shutdown=removal)
    machine = attrs.evolve(MACHINE, metadata=meta, status=status)
    return Observation(
        machine=machine, provider=model.said(active=True), node=Present(node), pods=Present(()), **parts
    )


def report(obs: Observation) -> HostReport:
    node, since = obs.node.value, obs.machine.status.lent_since
    return owner_facts(obs, node, since, NOW, DEFAULT_POLICY)


def waits(obs: Observation) -> bool:
    return report(obs).waiting is not None


def begins_loan(obs: Observation) -> bool:
    return any(map(states.begins_loan, actions(decide(obs, NOW))))


# Closed, asked


def test_answer_away_begins_a_loan():
    assert report(desk()).is_owner_away
    assert begins_loan(desk())


@pytest.mark.parametrize(
    "obs",
    [
        pytest.param(desk(None), id="no answer"),
        pytest.param(desk(THERE), id="the owner is there"),
        pytest.param(desk(AWAY, {names.AWAY_FOR_ANNOTATION: "1m"}), id="about an earlier awayFor"),
        pytest.param(desk(AWAY, {names.WANTED_UNTIL_ANNOTATION: NOW}), id="to an expired question"),
        pytest.param(desk(AWAY.replace(_LISTED.digest, "0000")), id="for another list"),
        pytest.param(desk(tainted=False), id="without the taint"),
    ],
)
def test_no_other_answer_begins_a_loan(obs):
    assert waits(obs)
    assert not report(obs).is_owner_away
    assert not begins_loan(obs)


def test_dead_node_is_not_reported_as_waiting_for_its_owner():
    status = decide(desk(None, ready=False), NOW).status
    assert condition(status, "Ready").reason == "NodeNotReady"
    assert status.decided_by != "Owner"


def test_pause_waits_for_the_owner_only_after_the_question():
    assert waits(desk(None, paused=True))
    assert not waits(desk(None, UNASKED, paused=True))
    assert waits(desk(None, UNASKED))


# About to open


@pytest.mark.parametrize(("beat", "limit"), [(AWAY, 3 * MINUTE), (None, DEFAULT_POLICY.scan_wait)])
def test_opening_has_a_time_limit(beat, limit):
    in_time = report(desk(beat, since=NOW - limit + SECOND))
    assert (in_time.waiting, in_time.check_at) == (None, NOW + SECOND)
    assert waits(desk(beat, since=NOW - limit))


def test_second_answer_can_stop_the_opening():
    assert waits(desk(THERE, since=NOW))


def test_loan_from_the_future_does_not_open():
    """The clock was set back, so the answer may have any age."""
    assert not waits(desk(since=NOW))
    assert waits(desk(since=NOW + SECOND))


def test_answer_during_a_loan_ends_no_hold():
    assert not report(desk(since=NOW)).is_owner_away


# Open


def test_open_node_stays_open_only_if_we_have_opened_it():
    assert not waits(desk(None, since=NOW - HOUR, tainted=False))
    assert waits(desk(AWAY, {names.LENT_SINCE: None}, since=NOW, tainted=False))


def edited(reclaim: dict[str, Any], seconds: int, beat: str | None = AWAY, **parts: Any) -> Observation:
    """Return an open Node that has got a new trigger. Its agent has repeated `beat` for so long."""
    spec = model.machine(node={"name": states.NODE}, reclaim={"awayFor": "10m", **reclaim}).spec
    marks = parts.pop(
        "marks", {**spec.trigger_annotations, names.AGENT_CONFIG_ANNOTATION: agent_file(spec, comments=False)}
    )
    seen = HeartbeatAge(age=SECOND, renewed=True, repeated_for=seconds * SECOND)
    obs = desk(beat, marks, since=NOW - HOUR, tainted=False, heartbeat=seen, **parts)
    return attrs.evolve(obs, machine=attrs.evolve(obs.machine, spec=spec))


@pytest.mark.parametrize(
    ("reclaim", "word", "seconds"), [({"onLoad": "1"}, "load", 90), ({"onUnlock": True}, "logind", 210)]
)
def test_open_node_is_drained_if_a_trigger_stays_ignored(reclaim, word, seconds):
    assert decide(edited(reclaim, seconds), NOW).status.shutdown.manner is Manner.GRACEFUL
    assert not waits(edited(reclaim, seconds - 1))
    assert not waits(edited(reclaim, seconds, marks={}))
    for beat in (None, f"{AWAY} {word}", f"{AWAY} no-{word}"):
        assert not waits(edited(reclaim, seconds, beat))


@pytest.mark.parametrize("cause", ["Owner", "Provider"])
def test_restart_keeps_the_removal_for_an_ignored_trigger(cause):
    queued = Shutdown(manner=Manner.GRACEFUL, cause=cause)
    assert waits(edited({"onLoad": "1"}, 0, removal=queued)) is (cause == "Owner")


# Being drained

OUR_CORDON = {names.CORDONED_BY: model.MARK}


def removal(ago: timedelta) -> Shutdown:
    return Shutdown(manner=Manner.GRACEFUL, cause="Provider", started_at=NOW - ago)


def drained(beat: str | None = AWAY, age: timedelta = SECOND, *, renewed: bool = True, **parts: Any):
    parts = {"removal": removal(10 * MINUTE), "heartbeat": HeartbeatAge(age=age, renewed=renewed), **parts}
    return desk(beat, OUR_CORDON, since=NOW - HOUR, **parts)


@pytest.mark.parametrize("stored", [removal(10 * MINUTE), None], ids=["stored", "status is lost"])
def test_new_answer_cancels_a_drain(stored):
    obs = drained(age=3 * MINUTE - SECOND, removal=stored)
    assert not waits(obs)
    assert decide(obs, NOW).status.shutdown is None


@pytest.mark.parametrize(
    "obs",
    [
        pytest.param(drained(None), id="no answer"),
        pytest.param(drained(THERE), id="the owner is there"),
        pytest.param(drained(age=MINUTE + SECOND, removal=removal(MINUTE)), id="from before the drain"),
        pytest.param(drained(renewed=False), id="not seen to change"),
        pytest.param(drained(heartbeat=None), id="not measured"),
        pytest.param(drained(age=3 * MINUTE), id="three minutes old"),
        pytest.param(
            drained(age=2 * MINUTE, removal=removal(HOUR + MINUTE), clock_set_by=HOUR),
            id="from before the drain and a step of the clock",
        ),
    ],
)
def test_no_other_answer_cancels_a_drain(obs):
    assert waits(obs)
    assert decide(obs, NOW).status.shutdown is not None


def test_pause_keeps_a_late_opening_given_up():
    """No removal starts in a pause. If the same answer cancelled it, status would flip for ever."""
    obs = desk(since=NOW - HOUR, paused=True, heartbeat=HeartbeatAge(age=SECOND, renewed=True))
    status = decide(obs, NOW).status
    assert status.shutdown is not None
    stored = attrs.evolve(obs, machine=attrs.evolve(obs.machine, status=status))
    assert decide(stored, NOW).status == status


@pytest.mark.parametrize("missing", ["removal", "taint", "cordon"])
def test_any_two_signs_show_a_drain(missing):
    """Without a heartbeat, an open Node stays so, and a new loan waits for the scan."""
    stored = None if missing == "removal" else removal(SECOND)
    marks = {} if missing == "cordon" else OUR_CORDON
    assert waits(desk(None, marks, since=NOW, tainted=missing != "taint", removal=stored))


@pytest.mark.parametrize("sign", ["removal", "taint", "cordon"])
def test_one_sign_shows_no_drain(sign):
    stored = removal(SECOND) if sign == "removal" else None
    marks = OUR_CORDON if sign == "cordon" else {}
    assert not waits(desk(None, marks, since=NOW, tainted=sign == "taint", removal=stored))


# `request --until`


@pytest.mark.parametrize(
    ("written", "counts"),
    [
        (NOW, None),
        (NOW + SECOND, NOW + SECOND),
        (NOW + WEEK + 10 * MINUTE, NOW + WEEK + 10 * MINUTE),
        (NOW + WEEK + 10 * MINUTE + SECOND, NOW + WEEK),
        (NOW + 52 * WEEK, NOW + WEEK),
    ],
)
def test_keep_counts_until_its_end_and_for_a_week(written, counts):
    obs = desk(AWAY, {names.KEPT_UNTIL_ANNOTATION: written})
    decision = decide(obs, NOW)
    assert decision.status.kept_until == counts
    assert begins_loan(obs) == (counts is None)


def test_clock_that_is_set_back_lowers_no_end():
    obs = desk(AWAY, {names.KEPT_UNTIL_ANNOTATION: NOW + HOUR})
    stored = attrs.evolve(obs.machine, status=decide(obs, NOW).status)
    decision = decide(attrs.evolve(obs, machine=stored), NOW - 2 * WEEK)
    assert decision.status.kept_until == NOW + HOUR
    assert not any(names.KEPT_UNTIL_ANNOTATION in getattr(it, "annotations", ()) for it in actions(decision))


# The ask

INACTIVE = model.said(active=False)
FOREIGN = {"apiVersion": "spotschedules.5spot.finos.org/v1alpha1", "kind": "PriceSpotSchedule", "name": "a"}


def changed(obs: Observation, provider: Present | None = None, **fields: Any) -> Observation:
    """Return the observation with another answer of the provider, or other fields of the spec."""
    spec = {"node": {"name": states.NODE}, "reclaim": {"awayFor": "10m"}, **fields}
    machine = model.machine(obs.machine.status, **spec)
    return attrs.evolve(obs, machine=machine, provider=provider or obs.provider)


def until(end: datetime, *, active: bool = True) -> Present:
    return model.said(active=active, nextTransitionTime=format_instant(end))


def annotation_after(obs: Observation, key: str) -> str | None:
    annotations = dict(obs.node.value.annotations)
    for action in actions(decide(obs, NOW)):
        annotations |= getattr(action, "annotations", {})
    return annotations.get(key)


def test_ask_ends_five_minutes_after_the_window():
    obs = changed(desk(THERE, UNASKED), until(NOW + 5 * HOUR))
    assert annotation_after(obs, names.WANTED_UNTIL_ANNOTATION) == format_instant(NOW + 5 * HOUR + 5 * MINUTE)


def test_foreign_provider_past_its_end_awaits_the_owner():
    """Its end is only an estimate, so nothing else keeps the Node closed."""
    obs = changed(desk(THERE, UNASKED), until(NOW - HOUR), schedule=FOREIGN)
    assert not begins_loan(obs)
    assert annotation_after(obs, names.WANTED_UNTIL_ANNOTATION) == format_instant(NOW + 2 * HOUR)


def test_only_an_outdated_heartbeat_is_removed(subtests):
    unasked_drain = {"marks": {**OUR_CORDON, **UNASKED}, "since": NOW - HOUR, "removal": removal(MINUTE)}
    busy = Present((pod(),))
    rows = {
        "awayFor is edited": (desk(AWAY, {names.AWAY_FOR_ANNOTATION: "1m"}), False),
        "the ask ends without a reply": (changed(desk(_LISTED.words), INACTIVE), False),
        "no ask, and no reply": (changed(desk(_LISTED.words, UNASKED), INACTIVE), True),
        "a loan ends without awayFor": (changed(drained(cordoned=True), INACTIVE, reclaim={}), False),
        "drain, new ask, away": (attrs.evolve(desk(AWAY, **unasked_drain), pods=busy), False),
        "drain, new ask, there": (attrs.evolve(desk(THERE, **unasked_drain), pods=busy), True),
        "drain, same ask": (attrs.evolve(drained(renewed=False), pods=busy), True),
        "drain, not wanted": (attrs.evolve(drained(), pods=busy, provider=INACTIVE), True),
    }
    for name, (obs, stays) in rows.items():
        with subtests.test(name):
            assert (annotation_after(obs, names.AGENT_HEARTBEAT) is not None) is stays


def test_keep_is_removed_at_its_end():
    obs = desk(THERE, {names.KEPT_UNTIL_ANNOTATION: NOW})
    assert annotation_after(obs, names.KEPT_UNTIL_ANNOTATION) is None


# `wakeUp`

WAKES = {"awayFor": "10m", "keepAwake": True, "wakeUp": True}


def test_host_wakes_for_the_earliest_loan(subtests):
    def waking(marks: dict[str, Any], provider: Present | None = None, *, ready: bool = True) -> Observation:
        return changed(desk(THERE, marks, ready=ready), provider, reclaim=WAKES)

    wake_at = names.WAKE_AT_ANNOTATION
    before_window = waking({}, until(NOW + HOUR, active=False))
    hold = Reclaim(state=ReclaimState.HELD, reason=KEEP_REASON, observed_at=NOW)
    kept = with_status(waking({names.KEPT_UNTIL_ANNOTATION: NOW + HOUR}), reclaim=hold)
    rows = {
        "the window has begun early": (waking({wake_at: NOW + HOUR}), NOW),
        "override on": (with_meta(before_window, annotations={names.OVERRIDE: "on"}), NOW),
        "held for a keep": (kept, NOW + HOUR),
        "renewed while the owner works": (waking({wake_at: NOW - HOUR}), NOW),
        "not renewed while the host sleeps": (waking({wake_at: NOW - HOUR}, ready=False), NOW - HOUR),
    }
    for name, (obs, time) in rows.items():
        with subtests.test(name):
            assert annotation_after(obs, wake_at) == format_instant(time)


def test_host_rechecks_only_at_an_end_that_lies_ahead(subtests):
    for end, time in [(NOW + SECOND, format_instant(NOW + SECOND)), (NOW, None)]:
        with subtests.test(end=str(end)):
            obs = changed(desk(THERE), until(end), reclaim=WAKES)
            assert annotation_after(obs, names.RECHECK_AT_ANNOTATION) == time
