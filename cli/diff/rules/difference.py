"""Compare two fleets: the machines that would leave or join at once, and the hours gained and lost."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timedelta
from math import fsum
from typing import Final

import attrs

from fivespot.cli.diff.rules.edits import Edits, edited_fields, edited_specs, relabelled
from fivespot.cli.diff.rules.group_explanations import explain_groups
from fivespot.cli.diff.rules.lost_freezes import lost_freezes
from fivespot.cli.diff.rules.possible_answers import MAX_COMBINED_UNKNOWNS, scenarios
from fivespot.cli.diff.rules.right_now import Explained, held_answers, leaving, with_answers
from fivespot.cli.diff.rules.watching_agents import with_watching_agents
from fivespot.cli.shared.fleets.rules.protection import Loss, compare_protection
from fivespot.cli.shared.views.rules.activity import Activity
from fivespot.cli.shared.views.rules.days import Day, local_days
from fivespot.cli.shared.views.rules.timelines import Timeline, machine_hours, main_zone, timelines
from fivespot.core.library.fleet import Fleet, Machine
from fivespot.core.library.intervals import Interval, hours_of, merged, within, without
from fivespot.core.library.simulation.announcements import read_by
from fivespot.core.library.simulation.calendar_ends import calendar_warnings
from fivespot.core.library.simulation.delays import NO_DELAYS
from fivespot.core.library.simulation.run import simulate
from fivespot.core.library.simulation.unknown_answers import unknown_answers
from fivespot.core.library.statements import grouped
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names

_NOW: Final = "right now"


@attrs.frozen(kw_only=True)
class GainAndLoss:
    """The time that each of some machines gains and loses."""

    machines: tuple[str, ...]
    gained: tuple[Interval, ...]
    lost: tuple[Interval, ...]


@attrs.frozen(kw_only=True)
class ChangedDay:
    """The machine-hours that one day gains and loses.

    `gained` and `lost` are the intervals in which at least one machine gains or loses time.
    """

    day: Day
    machines: int
    hours_gained: float
    hours_lost: float
    gained: tuple[Interval, ...]
    lost: tuple[Interval, ...]


@attrs.frozen(kw_only=True)
class Difference:
    """What changes if the new fleet replaces the old one at `start`. Machines are `namespace/name`.

    Attributes:
        timezone: the time zone in which the days are counted.
        leaving, joining: the machines that leave or join at `start`, each with the reason.
        after_pause: the machines for which a pause delays the change, each with the paused object.
        possible: the machines that would change in another way if a provider gave another answer, each with
            the effect.
        may_drain: the new machines that drain a plain Node under a condition, each with the condition and the
            effect.
        relabelled: the machines whose labels differ, each with the changes.
        added, removed: the machines that only one fleet has.
        edited: `Kind namespace/name` of the objects whose specs differ, with or without an effect.
        fields: the edits of specs, labels and annotations.
        added_schedules, removed_schedules: `Kind namespace/name` of the providers that only one fleet has.
        lost_protection: the machines whose owners are protected less, each with the causes.
        remarks: what the comparison has assumed, and what else needs attention.
        awaits_owners: whether the hours assume that the owners of machines with `awayFor` are away.
    """

    start: datetime
    end: datetime
    timezone: str
    leaving: Mapping[str, str]
    joining: Mapping[str, str]
    added: tuple[str, ...]
    removed: tuple[str, ...]
    hours_before: float
    hours_after: float
    shifts: tuple[GainAndLoss, ...]
    days: tuple[ChangedDay, ...]
    after_pause: Mapping[str, str] = attrs.field(factory=dict)
    possible: Mapping[str, str] = attrs.field(factory=dict)
    relabelled: Mapping[str, str] = attrs.field(factory=dict)
    may_drain: Mapping[str, str] = attrs.field(factory=dict)
    awaits_owners: bool = False
    edited: tuple[str, ...] = ()
    fields: Edits = attrs.field(factory=dict)
    added_schedules: tuple[str, ...] = ()
    removed_schedules: tuple[str, ...] = ()
    lost_protection: Mapping[str, tuple[Loss, ...]] = attrs.field(factory=dict)
    remarks: tuple[Remark, ...] = ()

    @property
    def hours_gained(self) -> float:
        """Machine-hours that only the new fleet lends."""
        return fsum(day.hours_gained for day in self.days)

    @property
    def hours_lost(self) -> float:
        """Machine-hours that only the old fleet lends."""
        return fsum(day.hours_lost for day in self.days)

    @property
    def differs(self) -> bool:
        """Whether an object is added or removed, a spec is edited, or a loan may change."""
        objects = (self.added, self.removed, self.added_schedules, self.removed_schedules, self.edited)
        return any((*objects, self.leaving, self.joining, self.shifts, self.after_pause, self.possible))


def compare(
    old: Fleet, new: Fleet, start: datetime, end: datetime, timezone: str | None = None
) -> Difference:
    """Simulate both fleets from `start` to `end`, and return how they differ.

    Days are counted in `timezone`; by default, in the zone of most machines that change.
    """
    old = with_watching_agents(read_by(old, start))
    new = with_watching_agents(read_by(new, start))
    difference = _with_edits(_compare_lent_time(old, new, start, end, timezone), old, new)
    possible = _effects_of_other_answers(old, new, difference)
    remarks = (
        *lost_freezes(old, new, set(difference.edited), end),
        *unknown_answers(new, through=end - timedelta.resolution),
        *calendar_warnings(new, start, end - timedelta.resolution),
    )
    difference = attrs.evolve(difference, possible=possible, remarks=remarks)
    if old.awaits_owners or new.awaits_owners:
        difference = _if_owners_are_away(difference, new)
    return _with_pauses(difference, old, new, timezone)


def _with_pauses(difference: Difference, old: Fleet, new: Fleet, timezone: str | None) -> Difference:
    """Return the difference with the changes of paused machines moved to `after_pause`."""
    machines = {machine.key: machine for machine in (*old.machines, *new.machines)}
    paused = {key: machine for key, machine in sorted(machines.items()) if _pause_delays(machine)}
    if not paused:
        return difference
    # A simulation without the pauses shows which machines change once their pause ends.
    unpaused = _compare_lent_time(_unpaused(old), _unpaused(new), difference.start, difference.end, timezone)
    changed = {*unpaused.leaving, *unpaused.joining}
    for gain_and_loss in unpaused.shifts:
        changed.update(gain_and_loss.machines)
    leaving_now = {}
    for key, why in sorted(difference.leaving.items()):
        if key not in paused:
            leaving_now[key] = why
        elif paused[key].view.intent.kill_switch:
            # The kill switch stops the pods despite the pause. Other paused machines do not leave now.
            leaving_now[key] = f"{why}; its pods stop, but its Node stays until the pause ends"
    after_pause = {key: f"paused by {machine.paused_by}" for key, machine in paused.items() if key in changed}
    return attrs.evolve(difference, leaving=leaving_now, after_pause=after_pause)


def _pause_delays(machine: Machine) -> bool:
    """Whether a pause delays the machine's changes. The kill switch closes a plain Node despite a pause."""
    intent = machine.view.intent
    lends_plain_node = bool(intent.node_name)
    return bool(machine.paused_by) and not (lends_plain_node and intent.kill_switch)


def shared_host_warnings(machines: Iterable[Machine], compared: Collection[str]) -> Iterator[Remark]:
    """Yield a warning for each host or plain Node that several machines name.

    `compared` has the keys of the machines that the diff covers. A host that none of those names is skipped.
    """
    by_host: dict[tuple[str, str], set[str]] = {}  # `namespace/name` of the machines, by host and Node name
    for machine in machines:
        by_host.setdefault((machine.view.host, machine.view.intent.node_name), set()).add(machine.key)
    for (host, node), keys in sorted(by_host.items()):
        if not host or len(keys) == 1 or not any(key in compared for key in keys):
            continue
        if node:
            shared = f"Node {node}"
            effect = "one lends it, and the others are refused"
        else:
            shared = f"host {host}"
            namespaces = {key.partition("/")[0] for key in keys}
            effect = (
                "one waits while another has it"
                if len(namespaces) == 1
                else "machines of different namespaces do not take turns, so both may install it at once"
            )
        text = f"{join_first_names(keys)} name the same {shared}: {effect}"
        yield warning("HostShared", shared, text, "correct or delete one", sorted(keys))


def _if_owners_are_away(difference: Difference, new: Fleet) -> Difference:
    """Move the machines with `awayFor` from `joining` to `possible`: they join only if the owner is away."""
    waiting = {}
    for machine in new.machines:
        away_for = machine.view.intent.away_for
        if away_for is not None and machine.key in difference.joining:
            waiting[machine.key] = f"if its owner has been away for {away_for.text}: joins {_NOW}"
    joining = {key: why for key, why in difference.joining.items() if key not in waiting}
    possible = dict(sorted({**waiting, **difference.possible}.items()))
    return attrs.evolve(difference, joining=joining, possible=possible, awaits_owners=True)


def _effects_of_other_answers(old: Fleet, new: Fleet, difference: Difference) -> dict[str, str]:
    """Return, in words, how each machine would change if providers answered otherwise than assumed.

    Effects that `difference` already has are omitted.
    """
    certain_effects = _effects_in_words(difference)
    possible = dict[str, str]()
    immediate = set[str]()
    for scenario in scenarios(_unpaused(old), _unpaused(new)):
        in_scenario = _compare_lent_time(scenario.old, scenario.new, difference.start, difference.end, "UTC")
        for key, effect in _effects_in_words(in_scenario).items():
            if effect == certain_effects.get(key):
                continue
            # Report one effect for each machine: the first that happens right now, else the first of all.
            is_immediate = key in in_scenario.leaving or key in in_scenario.joining
            if key not in possible or (is_immediate and key not in immediate):
                possible[key] = f"if {scenario.condition(key)}: {effect}"
            if is_immediate:
                immediate.add(key)
        # For a machine with too many unknown answers, the scenarios cover only some combinations. Say so,
        # but only if the change edits a spec.
        if difference.edited:
            for key, unknowns in scenario.unknowns.items():
                if len(unknowns) > MAX_COMBINED_UNKNOWNS:
                    possible.setdefault(key, "too many unknown answers to compare all combinations")
    return dict(sorted(possible.items()))


def _effects_in_words(difference: Difference) -> dict[str, str]:
    """Return the effect on each changed machine in words, such as `leaves right now, loses 2.0 h`."""
    parts = {key: [f"leaves {_NOW}"] for key in difference.leaving} | {
        key: [f"joins {_NOW}"] for key in difference.joining
    }
    for shift in difference.shifts:
        spans = (("gains", shift.gained), ("loses", shift.lost))
        hours = [f"{verb} {hours_of(each):,.1f} h" for verb, each in spans if each]
        for key in shift.machines:
            parts.setdefault(key, []).extend(hours)
    return {key: ", ".join(each) for key, each in parts.items()}


def _with_edits(difference: Difference, old: Fleet, new: Fleet) -> Difference:
    """Return the difference with what the manifests show without a simulation."""
    fields = edited_fields(old, new)
    before, after = ({provider.label for provider in fleet.providers} for fleet in (old, new))
    return attrs.evolve(
        difference,
        fields=fields,
        edited=edited_specs(fields),
        relabelled=dict(relabelled(fields)),
        added_schedules=tuple(sorted(after - before)),
        removed_schedules=tuple(sorted(before - after)),
        lost_protection=compare_protection(old, new),
    )


def _unpaused(fleet: Fleet) -> Fleet:
    machines = (
        attrs.evolve(each, cluster=each.cluster and attrs.evolve(each.cluster, paused=False))
        for each in fleet.machines
    )
    return attrs.evolve(fleet, machines=tuple(machines))


def _compare_lent_time(
    old: Fleet, new: Fleet, start: datetime, end: datetime, timezone: str | None
) -> Difference:
    """Simulate both fleets, and return the differences in lent time. Edited fields are not compared."""
    old_timelines, old_targets = _forecast(old, start, end)
    new_timelines, new_targets = _forecast(new, start, end)
    # If a machine's new provider has no answer, the controller holds the old provider's last answer.
    if last_answers := held_answers(old_targets, new_targets):
        new_timelines, new_targets = _forecast(with_answers(new, last_answers), start, end)
    lent_before = _lent_at(start, old_timelines)
    lent_after = _lent_at(start, new_timelines)
    # Many machines have the same pair of old and new timeline, so compare each pair only once.
    keys_by_pair = grouped(
        sorted(old_timelines.keys() | new_timelines.keys()),
        lambda key: (old_timelines.get(key), new_timelines.get(key)),
    )
    shifts = {}
    for pair, keys in keys_by_pair.items():
        if shift := _gain_and_loss(*pair, keys):
            shifts[pair] = shift
    if not timezone:
        relevant_pairs = shifts.keys() if shifts else keys_by_pair.keys()
        timezone = main_zone(timeline for pair in relevant_pairs for timeline in pair if timeline is not None)
    return Difference(
        start=start,
        end=end,
        timezone=timezone,
        leaving=_really_leaving(old_targets, new_targets, lent_before, lent_after),
        joining={key: new_targets[key].target.why for key in sorted(lent_after - lent_before)},
        added=tuple(sorted(new_timelines.keys() - old_timelines.keys())),
        removed=tuple(sorted(old_timelines.keys() - new_timelines.keys())),
        hours_before=machine_hours(dict.fromkeys(old_timelines.values())),
        hours_after=machine_hours(dict.fromkeys(new_timelines.values())),
        shifts=tuple(shifts.values()),
        days=tuple(_changed_days(list(shifts.values()), local_days(start, end, timezone))),
    )


def _really_leaving(
    old_targets: Explained, new_targets: Explained, lent_before: Collection[str], lent_after: Collection[str]
) -> dict[str, str]:
    """Return the machines that leave at once after the change, each with the reason.

    The targets say only which machines are wanted. `lent_before` and `lent_after` have the machines that the
    simulations lend. So an unwanted machine does not leave if it remains lent, as during a pause, or if it
    was wanted but still waited for its host.
    """
    never_joined = {key for key, was in old_targets.items() if was.target.up and key not in lent_before}
    return {
        key: why
        for key, why in leaving(old_targets, new_targets).items()
        if key not in lent_after and key not in never_joined
    }


def _forecast(fleet: Fleet, start: datetime, end: datetime) -> tuple[dict[str, Timeline], Explained]:
    """Return the timeline of each machine, and whether and why it is wanted at `start`."""
    # Simulate joins and drains as instant, so that the diff shows the times that the schedules name.
    run = simulate(fleet, start=start, end=end, delays=NO_DELAYS)
    groups = ([member.key for member in group] for group in run.groups)
    explanations = explain_groups(fleet, groups, start)
    timeline_by_key = {key: timeline for timeline in timelines(run) for key in timeline.machines}
    return timeline_by_key, dict(sorted(explanations.items()))


def _lent_at(at: datetime, machines: Mapping[str, Timeline]) -> set[str]:
    """Return the machines that are lent at `at`, which must be the start of their timelines."""
    # Many machines share a timeline, so each timeline is checked only once.
    lent_timelines = {
        timeline
        for timeline in set(machines.values())
        if any(start == at for start, _ in timeline.spans(Activity.LENT))
    }
    return {key for key, timeline in machines.items() if timeline in lent_timelines}


def _gain_and_loss(
    before: Timeline | None, after: Timeline | None, machines: Sequence[str]
) -> GainAndLoss | None:
    """Return the lent time that these machines gain and lose between two timelines; None if equal."""
    old = before.spans(Activity.LENT) if before is not None else ()
    new = after.spans(Activity.LENT) if after is not None else ()
    if old == new:
        return None
    return GainAndLoss(
        machines=tuple(machines), gained=tuple(without(new, old)), lost=tuple(without(old, new))
    )


def _changed_days(shifts: Sequence[GainAndLoss], days: Sequence[Day]) -> Iterator[ChangedDay]:
    for day in days:
        # For each group: its number of machines, and the intervals of this day that they gain and lose.
        parts = [
            (
                len(group.machines),
                within(group.gained, day.start, day.end),
                within(group.lost, day.start, day.end),
            )
            for group in shifts
        ]
        if machines := sum(count for count, gained, lost in parts if gained or lost):
            yield ChangedDay(
                day=day,
                machines=machines,
                hours_gained=fsum(count * hours_of(gained) for count, gained, _ in parts),
                hours_lost=fsum(count * hours_of(lost) for count, _, lost in parts),
                gained=tuple(merged(span for _, gained, _ in parts for span in gained)),
                lost=tuple(merged(span for _, _, lost in parts for span in lost)),
            )
