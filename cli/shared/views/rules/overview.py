"""A fleet at a glance: its totals, its timelines with their explanations, and its next changes."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime, timedelta
from itertools import accumulate
from typing import Final

import attrs

from fivespot.cli.shared.views.rules.activity import JOINING_OR_LENT, Activity, activity_of
from fivespot.cli.shared.views.rules.caveats import forecast_caveats
from fivespot.cli.shared.views.rules.timelines import Timeline, timelines
from fivespot.cli.shared.views.rules.unwatched import is_unwatched, unwatched_caveats, without_lent_time
from fivespot.core.api.machine_status import reason_of
from fivespot.core.decision.lending import is_lent
from fivespot.core.library.explanation import Explanation, verdicts
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.simulation.announcements import read_by
from fivespot.core.library.simulation.results import Run
from fivespot.core.library.simulation.run import simulate
from fivespot.core.library.statements import grouped, statements, summarized_message
from fivespot.core.public.remarks import Level, Remark, by_severity

FORECAST: Final = timedelta(days=7)
_UNKNOWN_CODES: Final = ("CouldNotCheck", "LeaseNotFound", "AgentUnconfirmed")
"""Findings that show no problem, but forbid saying that all is well."""
_AT_REST: Final = (Activity.LENT, Activity.NOT_LENT)


@attrs.frozen(kw_only=True)
class NextChange:
    """Machines of one namespace begin to join, or to leave."""

    at: datetime
    joins: bool
    machines: tuple[str, ...]


@attrs.frozen(kw_only=True)
class Overview:
    """A fleet from `start` up to, but without, `end`.

    Attributes:
        live: whether `start` is the present of a cluster. Otherwise everything is simulated.
        totals: the number of machines with each activity at `start`.
        attention: the problems of a cluster, failures first.
        unchecked: what could not be read, or is not known yet, so that `attention` may be incomplete.
        notes: the notes of the simulation; if `live`, the advice of `lint` on the specs.
        scripted: whether a script has added events to the simulation.
        warnings: the warnings of the simulation; if `live`, what the forecast does not know.
    """

    fleet: Fleet
    start: datetime
    end: datetime
    live: bool
    totals: Mapping[Activity, int]
    groups: tuple[Timeline, ...]
    attention: tuple[Remark, ...] = ()
    unchecked: tuple[Remark, ...] = ()
    notes: tuple[Remark, ...] = ()
    scripted: bool = False
    warnings: tuple[Remark, ...] = ()

    @property
    def remarks(self) -> tuple[Remark, ...]:
        """All remarks, of each section."""
        return (*self.attention, *self.unchecked, *self.warnings, *self.notes)

    def explanations(self) -> Mapping[Timeline, Explanation]:
        """Return why each timeline's machines are lent or out at `start`.

        The machines of a timeline behave alike, so only its first machine is explained. A timeline without
        machines is left out.
        """
        timeline_by_first = {group.machines[0]: group for group in self.groups if group.names}
        first_machines = tuple(each for each in self.fleet.machines if each.key in timeline_by_first)
        fleet = read_by(attrs.evolve(self.fleet, machines=first_machines), self.start)
        explanations = verdicts(fleet, self.start, stored=self.live)
        return {timeline_by_first[each.machine]: each for each in explanations}

    def capacity(self) -> list[tuple[datetime, int]]:
        """Return the number of lent machines at `start`, and at each instant at which it may change."""
        change_in_lent = Counter({self.start: 0})
        for group in self.groups:
            for start, end in group.spans(Activity.LENT):
                change_in_lent[start] += len(group.names)
                change_in_lent[end] -= len(group.names)
        instants = sorted(change_in_lent)
        return list(zip(instants, accumulate(change_in_lent[at] for at in instants), strict=True))

    def next_changes(self) -> Iterator[NextChange]:
        """Yield the joins and removals after `start`, in order of time. A paused machine has none.

        Nor has a machine with a harmful reset, except for the end of a loan that is running.
        """
        paused = {each.key for each in self.fleet.machines if each.paused_by}
        refused = {each.key for each in self.fleet.machines if each.view.harm}
        idle = {each.key for each in self.fleet.machines if each.view.harm and not is_lent(each.view.status)}
        groups_by_change: dict[tuple[datetime, bool, str], list[Timeline]] = {}
        for group in self.groups:
            if not group.names:
                continue  # the timeline of a provider without machines
            for joins_at, leaves_at in group.spans(*JOINING_OR_LENT):
                for at, joins in ((joins_at, True), (leaves_at, False)):
                    # A span that reaches the edge of the overview has no change there.
                    if self.start < at < self.end:
                        groups_by_change.setdefault((at, joins, group.namespace), []).append(group)
        for (at, joins, _), groups in sorted(groups_by_change.items()):
            unchanged = paused | (refused if joins else idle)
            if machines := sorted({key for group in groups for key in group.machines} - unchanged):
                yield NextChange(at=at, joins=joins, machines=tuple(machines))


def of_run(fleet: Fleet, run: Run, remarks: Sequence[Remark] = ()) -> Overview:
    """Return the overview of a simulation of this fleet, with these warnings and notes."""
    groups = timelines(run, dict(_reported_causes(fleet)))
    # Count each machine under the activity with which its timeline begins.
    totals = Counter(group.periods[0].activity for group in groups if group.periods for _ in group.names)
    return Overview(
        fleet=fleet,
        start=run.start,
        end=run.end,
        live=False,
        totals=totals,
        groups=groups,
        scripted=bool(run.script),
        notes=tuple(each for each in remarks if each.level is Level.NOTE),
        warnings=tuple(each for each in remarks if each.level >= Level.WARNING),
    )


def _reported_causes(fleet: Fleet) -> Iterator[tuple[str, tuple[str | None, ...]]]:
    """Yield the key of each machine that is paused or not at rest, with the cause that its status reports.

    At rest means simply lent, or simply not lent. The cause is `(phase, reason, paused_by, message)`.
    Machines with equal causes may share a row of the timeline.
    """
    paused_or_not_at_rest = (
        each
        for each in fleet.machines
        if each.paused_by or activity_of(each.view.status.phase, each.view.status.decided_by) not in _AT_REST
    )
    groups = grouped(
        paused_or_not_at_rest, lambda it: (it.view.status.phase, reason_of(it.view.status), it.paused_by)
    )
    for (phase, reason, paused_by), machines in groups.items():
        messages = [
            summarized_message(each.view, reason, each.view.status.message or "") for each in machines
        ]
        # A statement is one text for all machines whose messages are equal or similar.
        for statement in statements(messages, reason):
            yield from ((key, (phase, reason, paused_by, statement.text)) for key in statement.machines)


def of_cluster(fleet: Fleet, now: datetime, findings: Sequence[Remark] = ()) -> Overview:
    """Return the overview of a live cluster: the present from the statuses, and a forecast from there.

    `findings` are the results of its checks. Those that have passed are left out.
    """
    statuses = (each.view.status for each in fleet.machines)
    known = [each for each in findings if each.code not in _UNKNOWN_CODES]
    run = simulate(read_by(fleet, now), start=now, end=now + FORECAST)
    unwatched = {each.key for each in fleet.machines if is_unwatched(each.view)}
    causes = dict(_reported_causes(fleet))
    # A cause of their own keeps these machines out of the timelines of all others.
    causes |= {key: ("unwatched", *causes.get(key, ())) for key in unwatched}
    return Overview(
        fleet=fleet,
        start=now,
        end=now + FORECAST,
        live=True,
        totals=Counter(activity_of(status.phase, status.decided_by) for status in statuses),
        groups=tuple(without_lent_time(timelines(run, causes), unwatched)),
        attention=tuple(by_severity(each for each in known if each.level >= Level.WARNING)),
        unchecked=tuple(each for each in findings if each.code in _UNKNOWN_CODES),
        notes=tuple(each for each in known if each.level is Level.NOTE),
        warnings=(*forecast_caveats(run), *unwatched_caveats(unwatched)),
    )
