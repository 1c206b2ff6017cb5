"""Simulate one pilot for all groups that differ only in their schedule.

A pilot is a machine of these groups, with placeholders for its names, on a schedule whose answers last ten
years each. So it shows the whole reaction to each answer, and how long the controller is busy with it. A
group gets the pilot's reactions, at the times of its own schedule, only if all of this is true:

* Nothing but the schedule changes the machine: no script, no shared host, and only `SAME_IN_EACH_WINDOW`.
* The machine has no status, or it is at rest and its status agrees with the schedule.
* The schedule knows every day, and each answer has an end.
* The pilot has reacted twice in the same way to each change of answer.
* Each answer outlasts the pilot's reactions by more than `Policy.unsteady_window`, so that none can flap.

Every other group is simulated.
"""

from collections.abc import Collection, Hashable, Sequence
from datetime import datetime, timedelta
from itertools import chain, cycle, pairwise
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.api.machine_status import ScheduledMachineStatus, reason_of
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.policy import Policy
from fivespot.core.decision.want import messages
from fivespot.core.library.fleet import Fleet, Machine, Provider
from fivespot.core.library.simulation.delays import Delays
from fivespot.core.library.simulation.fake_cluster import FakeCluster
from fivespot.core.library.simulation.grouping import (
    MESSAGE_PLACEHOLDER,
    NODE_PLACEHOLDER,
    MachineGroup,
    fill_placeholders,
    fingerprint_of,
    needs_own_simulation,
    with_placeholders,
)
from fivespot.core.library.simulation.history import Episode, History, Transition
from fivespot.core.library.simulation.owner_detection import detection_key
from fivespot.core.library.simulation.place import Place
from fivespot.core.library.simulation.plain_nodes import lasting_conditions
from fivespot.core.library.simulation.schedules import ProviderKey, simulated_provider_of
from fivespot.core.library.simulation.shortcuts import may_copy_windows
from fivespot.core.library.simulation.world import World
from fivespot.core.library.statements import grouped
from fivespot.core.provider.answer import Inputs, LogicAnswer, StandaloneLogic
from fivespot.core.provider.timed import Timed
from fivespot.core.times.instant import add_clamped

_NAME_PLACEHOLDER: Final = "{PILOT#}"
_HOST_PLACEHOLDER: Final = "{PILOT-HOST#}"
_SCHEDULE_PLACEHOLDER: Final = "{SCHEDULE#}"
_ANSWER_LENGTH: Final = timedelta(days=3660)
_ANSWER_COUNT: Final = 6
"""The first answer, each change twice, and one that ends the last reaction."""
_FEWEST_GROUPS: Final = 3
"""A pilot takes about as long as a group, and may be of no use."""
_PHASES_AT_REST: Final = (Phase.ACTIVE.value, Phase.INACTIVE.value, Phase.DISABLED.value)


@attrs.frozen(kw_only=True)
class _Answers:
    """The answers of a schedule during a run.

    Attributes:
        is_active: the first answer; the others alternate.
        times: the start of the run, each change of answer in it, and the first change after it.
        shortest: the least time between two of these.
    """

    provider: Provider
    is_active: bool
    times: Sequence[datetime]
    shortest: timedelta


@attrs.frozen(kw_only=True)
class _Candidate:
    """A group that may follow a pilot: its representative, the machine for a pilot, and its answers."""

    representative: Machine
    anonymous: Machine
    answers: _Answers

    @property
    def key(self) -> Hashable:
        """A value that is equal for the groups with the same pilot."""
        detection = detection_key(self.anonymous.view, (), shares_host=False)
        return fingerprint_of(self.anonymous, ()), detection, self.answers.is_active


@attrs.frozen(kw_only=True)
class _Reactions:
    """A pilot's reactions: to its first answer, to the opposite one, and to the first one again."""

    episodes: tuple[Episode, Episode, Episode]
    busy_for: timedelta


@attrs.frozen
class _PilotSchedule(StandaloneLogic):
    """Answers `is_active` from `start` on, and turns after each `_ANSWER_LENGTH`."""

    start: datetime
    is_active: bool

    def change_at(self, number: int) -> datetime:
        """Return when the answer with this number begins; the first one has the number 0."""
        return add_clamped(self.start.replace(microsecond=0), number * _ANSWER_LENGTH)

    def answer(self, now: datetime, inputs: Inputs) -> LogicAnswer:  # noqa: ARG002 - it needs none
        """Return the answer at `now`, and its end."""
        number = (now - self.change_at(0)) // _ANSWER_LENGTH
        active = self.is_active if number % 2 == 0 else not self.is_active
        reason = reasons.WINDOW_OPEN if active else reasons.WINDOW_CLOSED
        ends_at = self.change_at(number + 1)
        return LogicAnswer(active=active, reason=reason, message="", next_transition=ends_at, wake_at=ends_at)


def places_from_pilots(
    groups: Sequence[MachineGroup],
    providers: Sequence[Provider],
    scripted: Collection[ProviderKey],
    *,
    start: datetime,
    end: datetime,
    policy: Policy,
    delays: Delays,
) -> dict[str, Place]:
    """Return the finished `Place` of each representative that needs no simulation of its own, by its key.

    `scripted` has the providers that a script changes. Of such a place, only the history is that at `end`.
    """
    if len(groups) < _FEWEST_GROUPS:
        return {}
    groups_by_provider = grouped(groups, lambda it: it.representative.provider_key)
    candidates: list[_Candidate] = []
    for provider in providers:
        is_usable = provider.key in groups_by_provider and provider.key not in scripted
        if is_usable and (answers := _answers_of(provider, start, end, delays)):
            candidates += filter(
                None, (_as_candidate(it, answers) for it in groups_by_provider[provider.key])
            )
    places = {}
    for alike in grouped(candidates, lambda it: it.key).values():
        reactions = _simulate_pilot(alike[0], policy, delays) if len(alike) >= _FEWEST_GROUPS else None
        for candidate in alike:
            if reactions and candidate.answers.shortest - reactions.busy_for > policy.unsteady_window:
                places[candidate.representative.key] = _place_with(reactions, candidate)
    return places


def _answers_of(provider: Provider, start: datetime, end: datetime, delays: Delays) -> _Answers | None:
    """Return the answers of a schedule; None if its groups cannot follow a pilot."""
    logic = simulated_provider_of(provider).logic
    if not isinstance(logic, Timed) or logic.known is not None:
        return None
    schedule = logic.schedule
    since = schedule.prev_transition(start)
    if since is not None and start - since < delays.provision + delays.join:
        return None  # a new machine begins with its join, and the pilot after it
    times = [start]
    while times[-1] < end:
        if (change_at := schedule.next_transition(times[-1])) is None:
            return None
        times.append(change_at)
    shortest = min(later - earlier for earlier, later in pairwise(times))
    return _Answers(provider=provider, is_active=schedule.active(start), times=times, shortest=shortest)


def _as_candidate(group: MachineGroup, answers: _Answers) -> _Candidate | None:
    machine = group.members[0].machine
    view = machine.view
    if view.spec is None or group.events or group.shares_host or needs_own_simulation(view, ()):
        return None
    anonymous = attrs.evolve(machine, view=_without_schedule(view.spec, view))
    if not may_copy_windows(anonymous.view) or not _begins_at_rest(view.spec, view, answers):
        return None
    return _Candidate(representative=group.representative, anonymous=anonymous, answers=answers)


def _begins_at_rest(spec: ScheduledMachineSpec, view: MachineView, answers: _Answers) -> bool:
    """Whether the machine is new, or its stored status has the first answer and nothing that is due."""
    status = view.status
    if status == ScheduledMachineStatus():
        return True
    stored = status.spot_schedule
    announced = filter(None, (status.next_transition, status.next_activation, status.next_cleanup))
    return (
        status.phase in _PHASES_AT_REST
        and not lasting_conditions(view)
        and stored is not None
        and stored.held_from == spec.schedule.label
        and stored.resolved is True
        and stored.active is answers.is_active
        and not stored.changed_at
        and all(at > answers.times[0] for at in announced)
    )


def _without_schedule(spec: ScheduledMachineSpec, view: MachineView) -> MachineView:
    """Return the machine without the name and the times of its schedule, and without past reclaims."""
    schedule = attrs.evolve(spec.schedule, name=_SCHEDULE_PLACEHOLDER)
    status = view.status
    if (stored := status.spot_schedule) is not None:
        message = messages.answer(schedule.label, bool(stored.active))
        status = attrs.evolve(
            status,
            spot_schedule=attrs.evolve(stored, held_from=schedule.label, message=message),
            next_transition=None,
            next_activation=None,
            next_cleanup=None,
            reclaim=None,
        )
    intent = attrs.evolve(view.intent, schedule=schedule)
    new_spec = attrs.evolve(spec, schedule=schedule)
    return attrs.evolve(view, spec=new_spec, computed_from=new_spec, intent=intent, status=status)


def _simulate_pilot(candidate: _Candidate, policy: Policy, delays: Delays) -> _Reactions | None:
    """Return the reactions of the candidate's pilot; None unless it has shown each of them twice."""
    start = candidate.answers.times[0]
    first = candidate.answers.is_active
    schedule = _PilotSchedule(start, first)
    pilot = with_placeholders(candidate.anonymous, _NAME_PLACEHOLDER, _HOST_PLACEHOLDER)
    provider = attrs.evolve(candidate.answers.provider, name=_SCHEDULE_PLACEHOLDER, body={})
    world = World.of(Fleet(machines=(pilot,), providers=(provider,)), start, policy=policy, delays=delays)
    world.providers[provider.key].logic = schedule
    world.run(schedule.change_at(_ANSWER_COUNT))
    place = world.places[pilot.key]
    beginning = tuple((at - start, step) for at, step in place.history.steps(schedule.change_at(1)))
    away = place.history.repeated_episode((first, not first))
    back = place.history.repeated_episode((not first, first))
    if away is None or back is None:
        return None
    return _Reactions(episodes=(beginning, away, back), busy_for=place.busy_for)


def _place_with(reactions: _Reactions, candidate: _Candidate) -> Place:
    machine = candidate.representative
    view = machine.view
    words = {
        _NAME_PLACEHOLDER: machine.name,
        _HOST_PLACEHOLDER: view.host,
        _SCHEDULE_PLACEHOLDER: candidate.answers.provider.name,
        NODE_PLACEHOLDER: view.intent.node_name,
    }

    def with_names(step: Transition) -> Transition:
        if step.cause == MESSAGE_PLACEHOLDER:  # the stored phase
            return step._replace(cause=view.status.message or "", reason=reason_of(view.status))
        cause = fill_placeholders(step.cause, words)
        return step._replace(cause=cause, summary=fill_placeholders(step.summary, words))

    beginning, *turns = (tuple((delay, with_names(step)) for delay, step in it) for it in reactions.episodes)
    *begins, after_end = candidate.answers.times
    episodes = list(zip(begins, chain([beginning], cycle(turns)), strict=False))
    history = History(after_end, last_answer_change=(None, None), episodes=episodes)
    return Place(
        key=machine.key, fake=FakeCluster(machine=view), provider=machine.provider_key, history=history
    )
