"""Every law of a decision, checked on the observations of `model.py`.

The full size checks 64,462 observations: all 19,008 that determine the target, 33,454 of the possible states
(every 41st of 1.4 million), and 12,000 from the whole product of 4 * 10^11 combinations, consistent or not.
"""

import functools
import itertools
from collections import Counter
from collections.abc import Iterable
from datetime import timedelta

import attrs
import pytest

from fivespot.core.api.codec import decode
from fivespot.core.api.machine_record import MachineRecord
from fivespot.core.decision import actions as act
from fivespot.core.decision.decide import decide
from fivespot.core.decision.knowledge import Absent
from fivespot.core.decision.observation import Unseen
from tests.model import laws, model
from tests.model.laws import LAWS, Seen
from tests.model.model import NOW, Case
from tests.model.observations import with_status
from tests.support.records import usual_record
from tests.support.sizes import FULL, SEED, sized

# The tests share the verdict, so one worker runs them all.
pytestmark = pytest.mark.xdist_group("observations")
only_full = pytest.mark.skipif(not FULL, reason="needs the full size")

THIN = sized(53, 1)
"""Every so many cases are checked. This shares no factor with the size of any dimension."""
ANYTHING = 12_000 // THIN
INCONSISTENT = {laws.only_allowed_phase_changes, laws.kill_switch_wins}
"""Laws about the stored status. They do not apply to a status that could never have been stored."""


@functools.cache
def who_decides() -> list[Case]:
    return list(itertools.islice(model.who_decides(), SEED % THIN, None, THIN))


@functools.cache
def what_stands() -> list[Case]:
    return list(model.what_stands(model.STRIDE * THIN))


@attrs.define
class Verdict:
    """The result of the walk: the number of cases, and the cases that break each law."""

    cases: Counter[str] = attrs.field(factory=Counter)
    broken: dict[laws.Law, list[str]] = attrs.field(factory=dict)

    def look(self, name: str, cases: Iterable[Case], checked: Iterable[laws.Law]) -> None:
        checked = tuple(checked)
        for case in cases:
            self.cases[name] += 1
            obs = case.observation()
            seen = Seen(obs=obs, now=NOW, decision=decide(obs, NOW))
            for law in checked:
                wrong = law(seen)
                if wrong is not None:
                    self.broken.setdefault(law, []).append(f"{case}: {wrong}")


@pytest.fixture(scope="module")
def walked() -> Verdict:
    verdict = Verdict()
    verdict.look("who", who_decides(), LAWS)
    verdict.look("what", what_stands(), LAWS)
    verdict.look("any", model.anything(ANYTHING), [law for law in LAWS if law not in INCONSISTENT])
    return verdict


@pytest.mark.parametrize("law", LAWS, ids=lambda law: law.__name__)
def test_every_observation_keeps_the_law(walked, law):
    assert walked.broken.get(law, [])[:3] == []


@only_full
def test_walk_covers_the_expected_number_of_cases(walked):
    assert walked.cases == {"who": 19_008, "what": 33_454, "any": ANYTHING}


_DIMENSIONS = {
    "capi": model.CAPI,
    "dependents": model.DEPENDENTS,
    "node": model.NODES,
    "stray": model.LAST_NODES,
    "pods": model.PODS,
    "cluster": model.CLUSTERS,
    "stored": model.STORED,
}


@only_full
@pytest.mark.parametrize("dimension", _DIMENSIONS)
def test_thinned_cases_contain_every_value(dimension):
    met = {getattr(case, dimension) for case in what_stands()}
    assert met == set(_DIMENSIONS[dimension])


@only_full
@pytest.mark.parametrize("dimension", ["stored", "cluster"])
def test_thinned_cases_contain_every_pair_with_the_machine(dimension):
    met = {(case.capi, getattr(case, dimension)) for case in what_stands()}
    assert met == set(itertools.product(model.CAPI, _DIMENSIONS[dimension]))


def test_equal_observations_have_equal_decisions():
    for case in itertools.islice(what_stands(), 0, None, 23):
        assert decide(case.observation(), NOW) == decide(case.observation(), NOW)


def _held(case: Case) -> Case:
    """Return the same case with a provider that gives the held answer."""
    return attrs.evolve(case, verdict="active" if case.held == "held active" else "inactive")


def _asked(decision: act.Decision) -> tuple[object, ...]:
    creates = [(a.role, a.manifest) for g in decision.groups for a in g.actions if isinstance(a, act.Create)]
    return decision.groups, creates, decision.confirm, decision.status.phase, decision.status.shutdown


def test_unresolved_provider_does_not_change_the_target():
    """An unreadable provider has the same effect as one that gives the held answer."""
    unresolved = [
        case for case in who_decides() if case.verdict not in model.RESOLVED and case.held != "never"
    ]
    assert len(unresolved) > 5000 / THIN
    for case in unresolved:
        blind, told = decide(case.observation(), NOW), decide(_held(case).observation(), NOW)
        assert _asked(blind) == _asked(told) or _is_same_but_for_cause(blind, told), case
        assert blind.status.in_schedule == told.status.in_schedule, case


def _is_same_but_for_cause(blind: act.Decision, told: act.Decision) -> bool:
    """Whether two decisions differ only in the cause of a removal: Held instead of Provider."""
    one, other = blind.status.shutdown, told.status.shutdown
    if one is None or other is None:
        return False
    return _asked(blind)[:4] == _asked(told)[:4] and attrs.evolve(one, cause=None) == attrs.evolve(
        other, cause=None
    )


def test_unresolved_provider_does_not_change_the_held_answer():
    for case in who_decides():
        if case.verdict not in model.RESOLVED:
            spot = decide(case.observation(), NOW).status.spot_schedule
            stored = case.observation().machine.status.spot_schedule
            assert (spot.active if spot else None) is (stored.active if stored else None), case


_PARTS = {
    act.Part.CLUSTER: "cluster",
    act.Part.MACHINE: "capi_machine",
    act.Part.BOOTSTRAP: "bootstrap",
    act.Part.INFRASTRUCTURE: "infrastructure",
    act.Part.NODE: "node",
}


def test_confirmed_part_is_not_read_again():
    """There is a decision after each part was read live once."""
    asked = 0
    for case in itertools.islice(what_stands(), 0, None, 3):
        obs, confirmed = case.observation(), set()
        while (decision := decide(obs, NOW)).confirm:
            asked += 1
            assert confirmed.isdisjoint(decision.confirm), case
            confirmed.update(decision.confirm)
            if act.Part.LAST_NODE in decision.confirm:
                # The Machine is gone, and the Node is still there.
                obs = attrs.evolve(obs, capi_machine=Absent(live=True), last_node_confirmed=True)
                continue
            for part in decision.confirm:
                name = _PARTS[part]
                assert isinstance(getattr(obs, name), Absent), f"{case} asks for {part}, which was seen"
                obs = attrs.evolve(obs, **{name: Absent(live=True)})
    assert asked > 500 / THIN


def test_record_changes_no_decision_and_precedes_no_action():
    full = decode(usual_record(1, NOW - timedelta(days=1)), MachineRecord)
    for case in model.anything(ANYTHING // 4):
        obs = case.observation()
        kept = attrs.evolve(with_status(obs, record=full), keeps_record=True, unseen=Unseen(None))
        plain, recorded = decide(obs, NOW), decide(kept, NOW)
        without_record = attrs.evolve(recorded.status, record=None)
        assert attrs.evolve(recorded, status=without_record, due_record=None, due_size=None) == plain, case
        assert recorded.due_record is None or (plain.status == obs.machine.status and not plain.groups), case
        assert (recorded.status.record == full) is (plain.status == obs.machine.status), case
