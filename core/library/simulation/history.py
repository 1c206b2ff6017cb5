"""The history of a machine, as episodes. An episode is everything that follows one answer of its provider.

Most machines start and stop in the same way every day, so equal episodes are stored once, to save memory. If
a change of answer, such as from inactive to active, has caused the same episode twice in a row, later ones
are copied instead of simulated. A reaction is such an episode, with the in-memory cluster after it.
"""

from datetime import datetime, timedelta
from typing import NamedTuple

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.machine_status import ScheduledMachineStatus, reason_of
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.owner.ends import ends_of_hold
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.reclaim.messages import reclaim_held
from fivespot.core.decision.reclaim.request import kubectl_release
from fivespot.core.library.simulation.fake_cluster import FakeCluster
from fivespot.core.public.values import short_repr


@attrs.frozen(kw_only=True)
class Change:
    """One phase change of a machine.

    `before` and `after` are equal if the machine has only begun or stopped to wait for its owner.

    Attributes:
        at: the instant.
        machine: `namespace/name`.
        before: the phase before, None when the run begins with it.
        after: the phase from now on, None when the object is gone.
        cause: reason and message, as in the status.
        decided_by: `decidedBy` of the status.
        verdict: the provider's answer: Active, Inactive or Unresolved(reason).
        summary: the cause without what the phase says already; empty if all of it matters.
        reason: the reason of the condition Ready, such as `HostShared`; empty if there is none.
    """

    at: datetime
    machine: str
    before: Phase | None
    after: Phase | None
    cause: str
    decided_by: str
    verdict: str
    summary: str = ""
    reason: str = ""

    __repr__ = short_repr()


@attrs.frozen(kw_only=True)
class GivenNotice:
    """A Node got the taint of `spec.notice` at `at`, for the announced end `leaves_at`."""

    at: datetime
    leaves_at: datetime


class Hold(NamedTuple):
    """The fields from which the message of a hold is built.

    Its release command contains `observed_at`, so the message is built again when a reclaim is shifted.
    """

    namespace: str
    name: str
    reason: str | None
    observed_at: datetime

    @property
    def message(self) -> str:
        """The `status.message` of a machine with this hold."""
        return reclaim_held(self.reason, kubectl_release(self.namespace, self.name, self.observed_at))


def hold_of(machine: MachineView) -> Hold | None:
    """Return the machine's hold, if its status reports that hold with the release command; else None."""
    meta = machine.metadata
    record = machine.status.reclaim
    if record is None or record.observed_at is None:
        return None
    is_reported = reason_of(machine.status) == reasons.EMERGENCY_RECLAIM_DISABLED_SCHEDULE
    if not is_reported or ends_of_hold(machine, record.reason).ends_clause:
        return None
    return Hold(meta.namespace, meta.name, record.reason, record.observed_at)


class Transition(NamedTuple):
    """A Change without its time and its machine."""

    before: Phase | None
    after: Phase | None
    cause: str
    decided_by: str
    verdict: str
    summary: str = ""
    reason: str = ""
    hold: Hold | None = None


def cause_of(status: ScheduledMachineStatus) -> tuple[str, str]:
    """Return the long and the short text that a simulation shows for a phase change to this status.

    The long text is the reason and the message. The short text is usually the message. During a grace period,
    it says why the machine leaves. In the phase Error there is no short text, because every detail matters.
    """
    scheduled = condition(status.conditions, reasons.SCHEDULED)
    reason = reason_of(status)
    summary = status.message or ""
    if reason == reasons.GRACE_PERIOD_ACTIVE and scheduled is not None:
        summary = scheduled.message
    if status.phase == Phase.ERROR.value:
        summary = ""
    return f"{reason}: {status.message}", summary


type Steps = list[tuple[datetime, Transition]]


@attrs.frozen
class Shift:
    """Moves a simulated reclaim from the instant `at` to `to`.

    The steps of the history whose indexes are in `moved_step_indexes` move by the same time.
    """

    at: datetime
    to: datetime
    moved_step_indexes: frozenset[int]

    def apply_to(self, steps: Steps) -> Steps:
        """Return a machine's phase changes as if its reclaim had happened at `to` instead of `at`."""
        shifted = list(steps)
        for index in self.moved_step_indexes:
            at, step = steps[index]
            if step.hold is not None and step.hold.observed_at == self.at:
                hold = step.hold._replace(observed_at=self.to)
                message = hold.message
                step = step._replace(cause=f"{step.reason}: {message}", summary=message, hold=hold)
            shifted[index] = at + (self.to - self.at), step
        return shifted


type Episode = tuple[tuple[timedelta, Transition], ...]
"""Changes of phase, each with the time since the episode began."""
type Turn = tuple[bool | None, bool | None]
"""The provider's previous answer and its present one."""


@attrs.define
class _CachedReaction:
    """`repeated` says that the machine has reacted in this way twice in a row."""

    episode: Episode
    fake: FakeCluster
    repeated: bool = False


@attrs.define
class History:
    """The episodes of one machine. The last one ends when the provider gives another answer."""

    episode_began_at: datetime
    last_answer_change: Turn
    notices: list[GivenNotice] = attrs.field(factory=list, kw_only=True)
    provider_switches: list[tuple[datetime, tuple[str, str, str]]] = attrs.field(factory=list, kw_only=True)
    """Each time that a script gave the machine another provider, and that provider."""
    totals: dict[tuple[datetime, Shift | None], tuple[float, int]] = attrs.field(
        factory=dict, kw_only=True, eq=False
    )
    """Active hours and transitions until an end, computed once for all machines with this history."""
    _steps: list[tuple[timedelta, Transition]] = attrs.field(factory=list)
    _copied_reaction: _CachedReaction | None = None
    _began_settled: bool = False
    _episodes: list[tuple[datetime, Episode]] = attrs.field(factory=list)
    _reactions: dict[Turn, _CachedReaction] = attrs.field(factory=dict)

    def copy(self) -> History:
        """Return an independent copy for a checkpoint, without the cached totals and reactions to answers."""
        return History(
            self.episode_began_at,
            self.last_answer_change,
            steps=[*self._steps],
            episodes=[*self._episodes],
            notices=[*self.notices],
            provider_switches=[*self.provider_switches],
        )

    def add(self, at: datetime, change: Transition) -> None:
        """Record a change of phase."""
        self._steps.append((at - self.episode_began_at, change))

    def merge_last(self) -> None:
        """Merge the last two changes into one if they have the same instant. The later cause is kept.

        This hides a state that has lasted no time.
        """
        match self._steps[-2:]:
            case [(first_at, first), (at, last)] if first_at == at:
                self._steps[-2:] = [(at, last._replace(before=first.before))]

    def begin_with_last(self) -> None:
        """Keep only the present phase, as the beginning of the history.

        A machine without a status is first brought into its starting phase. The changes on that way must not
        show in the result.
        """
        self._steps = [(delay, step._replace(before=None)) for delay, step in self._steps[-1:]]

    def begin_episode(
        self,
        now: datetime,
        fake: FakeCluster,
        *,
        active: bool | None,
        settled: bool,
        next_answer_at: datetime | None,
    ) -> FakeCluster | None:
        """Begin the episode of the answer `active`. Return the cluster after it if it was copied; else None.

        `fake` is the cluster now. `settled` says that only the next answer can change the machine.
        `next_answer_at` is None if it is unknown.
        """
        self._end_episode(fake, settled=self._began_settled and settled)
        self._began_settled = settled
        self.episode_began_at = now
        _, previous_answer = self.last_answer_change
        self.last_answer_change = (previous_answer, active)
        self._steps = []
        self._copied_reaction = None
        # A copy is safe only for a settled machine whose provider announces its changes. Only then is the
        # reaction independent of earlier answers.
        if not settled or next_answer_at is None:
            return None
        reaction = self._reactions.get(self.last_answer_change)
        if reaction is None or not reaction.repeated:
            return None
        if reaction.episode:
            time_until_last_change, _ = reaction.episode[-1]
            if next_answer_at - now <= time_until_last_change:
                return None  # the next answer would interrupt the copied episode
        self._copied_reaction = reaction
        self._steps = list(reaction.episode)
        return reaction.fake

    def repeated_episode(self, turn: Turn) -> Episode | None:
        """Return the episode that this change of answer has caused twice in a row; else None."""
        reaction = self._reactions.get(turn)
        return reaction.episode if reaction is not None and reaction.repeated else None

    def _end_episode(self, fake: FakeCluster, *, settled: bool) -> None:
        episode = self._deduplicated(tuple(self._steps))
        self._episodes.append((self.episode_began_at, episode))
        if self._copied_reaction is not None:
            return  # this episode came from the cache
        if settled:
            self._cache_reaction(episode, fake)
        else:
            # This episode may have interrupted a join, be unfinished or have other causes. So `begin_episode`
            # must not copy it later.
            self._reactions.pop(self.last_answer_change, None)

    def _deduplicated(self, episode: Episode) -> Episode:
        cached = self._copied_reaction or self._reactions.get(self.last_answer_change)
        return cached.episode if cached is not None and cached.episode == episode else episode

    def _cache_reaction(self, episode: Episode, fake: FakeCluster) -> None:
        previous = self._reactions.get(self.last_answer_change)
        if previous is not None and previous.episode == episode:
            previous.fake = fake
            previous.repeated = True
        else:
            self._reactions[self.last_answer_change] = _CachedReaction(episode, fake)

    def steps(self, end: datetime) -> Steps:
        """Return every change of phase before `end`."""
        episodes = (*self._episodes, (self.episode_began_at, self._steps))
        timed = [(begun + delay, step) for begun, episode in episodes for delay, step in episode]
        return [(at, step) for at, step in timed if at < end]
