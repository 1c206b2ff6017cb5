"""A calendar with `otherDaysUnknown` lends only on its days, in each composite.

The model is three-valued logic on whole hours: `UNKNOWN` lies between inactive and active, and only active
lends.
"""

import random
from datetime import UTC, date, datetime, timedelta
from typing import Any
from zoneinfo import ZoneInfo

import attrs
import pytest

from fivespot.core import Fleet, compile_schedule, explain
from fivespot.core.api.common import condition
from fivespot.core.decision.knowledge import Absent
from fivespot.core.provider.forecast import Forecast
from fivespot.core.provider.timed import read_time_based
from fivespot.core.times.instant import NO_END
from tests.core.library.simulation.checked_runs import checked
from tests.core.provider.namespace import HOUR, NOW, SECOND, Namespace
from tests.core.provider.neighbours import COMPOSITE, MANUAL, Neighbours, abstains
from tests.support import builders
from tests.support.sizes import seeds

TIMED = "TimeBasedSpotSchedule"
INACTIVE, UNKNOWN, ACTIVE = range(3)
START = datetime(2026, 3, 26, tzinfo=UTC)
HOURS = [START + HOUR * number for number in range(7 * 24)]
"""In these days, London changes its clock. All known days lie well within them."""
MIDNIGHT = datetime(2026, 3, 3, tzinfo=UTC)


def daily(start: int, end: int, **spec: Any) -> dict[str, Any]:
    return {"windows": [{"days": ["mon-sun"], "start": f"{start:02}:00", "end": f"{end:02}:00"}], **spec}


def calendar(here: Namespace, name: str, spec: dict[str, Any]) -> None:
    here.kinds[name] = TIMED
    here.specs[name] = read_time_based(spec)
    here.publish(name)


def says(here: Namespace, name: str) -> tuple[bool | None, str]:
    ready = condition(here.statuses[name].conditions, "Ready")
    return here.verdict(name).active, ready.reason


@attrs.frozen
class Leaf:
    zone: str
    start: int
    end: int
    first: date
    last: date
    other_days_unknown: bool
    enabled: bool

    @classmethod
    def random(cls, rng: random.Random) -> Leaf:
        first = START.date() + timedelta(days=rng.randint(1, 3))
        return cls(
            rng.choice(["UTC", "Europe/London", "Asia/Tokyo"]),
            *rng.choice([(0, 24), (9, 17), (19, 7), (0, 9), (17, 24)]),
            first,
            first + timedelta(days=rng.randint(0, 2)),
            other_days_unknown=rng.random() < 0.8,
            enabled=rng.random() < 0.9,
        )

    @property
    def spec(self) -> dict[str, Any]:
        dates = {"validFrom": str(self.first), "validThrough": str(self.last)}
        flags = {"otherDaysUnknown": self.other_days_unknown, "enabled": self.enabled}
        return daily(self.start, self.end, timezone=self.zone, **dates, **flags)

    def value(self, at: datetime) -> int:
        local = at.astimezone(ZoneInfo(self.zone))
        if not self.enabled:
            return INACTIVE
        if self.other_days_unknown and not self.first <= local.date() <= self.last:
            return UNKNOWN
        is_inside = (local.hour - self.start) % 24 < ((self.end - self.start) % 24 or 24)
        begun_on = local.date() - timedelta(days=local.hour < self.start)
        return ACTIVE if is_inside and self.first <= begun_on <= self.last else INACTIVE


class Graph:
    """Random composites over calendars, and the model's `values` of each provider in all `HOURS`."""

    def __init__(self, seed: int) -> None:
        self.rng = rng = random.Random(seed)
        self.leaves = {name: Leaf.random(rng) for name in "abc"}
        self.values = {name: [leaf.value(at) for at in HOURS] for name, leaf in self.leaves.items()}
        self.composites: dict[str, tuple[str, list[str]]] = {}
        for index in range(7):
            operator = rng.choice(["allOf", "anyOf", "not", "not", "firstOf"])
            choice = [*self.leaves, *list(self.composites)[-3:]]
            members = rng.sample(choice, 1 if operator == "not" else 2)
            combine = {
                "allOf": min,
                "anyOf": max,
                "not": lambda it: ACTIVE - it[0],
                "firstOf": lambda it: it[0],
            }
            self.composites[f"c{index}"] = operator, members
            columns = zip(*(self.values[member] for member in members), strict=True)
            self.values[f"c{index}"] = [combine[operator](column) for column in columns]

    def published(self) -> Namespace:
        here = Namespace(now=START)
        for name, leaf in self.leaves.items():
            calendar(here, name, leaf.spec)
        for name, (operator, members) in self.composites.items():
            here.composite(name, operator, *members)
        return here

    def fleet(self) -> Fleet:
        """Return the providers, each with a machine of its name."""

        def reference(name: str) -> dict[str, Any]:
            return builders.reference(name, TIMED if name in self.leaves else COMPOSITE)

        documents = [builders.provider(TIMED, name, **leaf.spec) for name, leaf in self.leaves.items()]
        for name, (operator, members) in self.composites.items():
            documents.append(builders.composite(name, **{operator: [*map(reference, members)]}))
        for name in self.values:
            machine = builders.scheduled_machine(name, schedule=reference(name))
            documents.append(builders.changed(machine, {"spec.infrastructureSpec.spec.address": name}))
        return Fleet.from_documents(documents)

    def changes(self, name: str) -> list[datetime]:
        lends = [value == ACTIVE for value in self.values[name]]
        return [HOURS[index] for index in range(1, len(HOURS)) if lends[index] != lends[index - 1]]


@pytest.mark.parametrize("seed", seeds(2, 12))
def test_statuses_and_forecasts_equal_the_model(seed: int) -> None:
    """Providers publish in any order, so a composite also reads statuses that are not yet rewritten."""
    graph = Graph(seed)
    here = graph.published()
    names = list(graph.values)
    for index, here.now in enumerate(HOURS):
        for name in graph.rng.sample(names, len(names)):
            assert here.publish(name).answer in (None, graph.values[name][index] == ACTIVE), (name, here.now)
        for name in names:
            here.publish(name)
            value = graph.values[name][index]
            active, reason = says(here, name)
            assert (active, reason == "DayUnknown") == (value == ACTIVE, value == UNKNOWN), (name, here.now)
            following = next((at for at in graph.changes(name) if at > here.now), None)
            status = here.statuses[name]
            assert status.next_transition_time == following, (name, here.now)
            assert status.active_at_least_until == (NO_END if active and not following else None)
            past = Forecast(Neighbours(here.known, here.specs), here.now, searches_past=True)
            last = max((at for at in graph.changes(name) if at <= here.now), default=None)
            assert past.find_change_time(here.specs[name], active) == last, (name, here.now)


@pytest.mark.parametrize("seed", seeds(1, 4))
def test_simulation_equals_the_model(seed: int) -> None:
    graph = Graph(seed)
    run = checked(graph.fleet(), START, length=len(HOURS) * HOUR)
    for story in run.providers:
        answers = [next(it.active for it in story.intervals if it.start <= at < it.end) for at in HOURS]
        assert answers == [value == ACTIVE for value in graph.values[story.name]], story.name


def test_no_window_reaches_into_an_unknown_day() -> None:
    eve = {"windows": [{"days": ["mon-sun"], "startDay": -1, "start": "19:00", "end": "07:00"}]}
    days = {"validFrom": "2026-03-02", "validThrough": "2026-03-02", "otherDaysUnknown": True}
    for windows, hours in ((daily(19, 7), (-5, 0)), (eve, (-24, -17))):
        schedule = compile_schedule(TIMED, {**windows, **days})
        (only,) = schedule.intervals(NOW - 72 * HOUR, NOW + 72 * HOUR)
        assert (only.start, only.end) == tuple(MIDNIGHT + HOUR * hour for hour in hours)


def after_the_last_day() -> Namespace:
    here = Namespace()
    calendar(here, "classes", daily(9, 17, validThrough="2026-03-01", otherDaysUnknown=True))
    return here


def test_missing_member_holds_no_loan_that_it_cannot_give() -> None:
    here = after_the_last_day()
    here.kinds["lost"] = MANUAL
    here.known["lost"] = Absent(live=True, why="ProviderNotFound")
    here.composite("both", "allOf", "classes", "lost")
    here.composite("either", "anyOf", "classes", "lost")
    here.composite("neither", "not", "either")
    assert [says(here, name) for name in ("both", "neither")] == [(False, "DayUnknown")] * 2
    assert says(here, "either") == (None, "MemberUnresolved")


def test_composite_and_its_negation_both_lend_nothing() -> None:
    here = after_the_last_day()
    here.composite("busy", "allOf", "classes")
    here.composite("free", "not", "busy")
    here.composite("either", "anyOf", "busy", "free")
    assert says(here, "either") == (False, "DayUnknown")


def test_override_decides_on_an_unknown_day_until_it_ends() -> None:
    here = after_the_last_day()
    here.leaf("tonight", active=False, kind=MANUAL)
    here.composite("busy", "firstOf", "tonight", "classes")
    assert here.composite("free", "not", "busy").answer is True
    here.known["tonight"] = abstains()
    assert here.publish("free").answer is False


def test_calendar_with_an_early_clock_is_not_inverted() -> None:
    here = Namespace(now=MIDNIGHT - HOUR)
    calendar(here, "busy", daily(0, 24, validThrough="2026-03-02", otherDaysUnknown=True))
    here.now = MIDNIGHT
    here.publish("busy")
    here.now = MIDNIGHT - SECOND
    assert here.composite("free", "not", "busy").answer is False


def test_explanation_names_the_calendar_and_its_days() -> None:
    days = {"validFrom": "2026-01-05", "validThrough": "2026-03-01", "otherDaysUnknown": True}
    providers = [
        builders.provider(TIMED, "classes", **daily(9, 17, **days)),
        builders.provider(TIMED, "nights", **daily(0, 24)),
        builders.composite("free", **{"not": [builders.reference("classes")]}),
        builders.composite("lab", allOf=[builders.reference(), builders.reference("free", COMPOSITE)]),
    ]
    for reference in (builders.reference("classes"), builders.reference("lab", COMPOSITE)):
        machine = builders.scheduled_machine("desk", schedule=reference)
        explained = explain(Fleet.from_documents([*providers, machine]), "desk", NOW)
        assert f"{TIMED}/classes" in explained.target.why
        assert "from 2026-01-05 through 2026-03-01" in explained.target.why
    nights, free = explained.tree.members
    assert (nights.decides, free.decides, free.members[0].decides) == (False, True, True)
