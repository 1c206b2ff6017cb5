"""The precedence rules: whether the machine is wanted, and how fast it must leave if not.

`_CHAIN` has the rules, strongest first. The first that applies decides; if none does, the schedule decides.
`5spot explain` prints them.
"""

from collections.abc import Callable
from datetime import datetime
from typing import Final

import attrs

from fivespot.core.api.machine_status import Decider, Manner, SpotScheduleStatus
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.lending import decided_by_override, is_lent, must_leave_now
from fivespot.core.decision.observation import Observation
from fivespot.core.decision.owner.ends import is_hold_over
from fivespot.core.decision.owner.host import EMPTY_HOST_REPORT, HostReport
from fivespot.core.decision.owner.need import OwnerNeed, need_of
from fivespot.core.decision.policy import Policy
from fivespot.core.decision.reclaim import request as reclaim
from fivespot.core.decision.want import messages
from fivespot.core.decision.want.fail_safe import Effective, effective_answer, spot_schedule
from fivespot.core.decision.want.override import Override, in_force, override_of
from fivespot.core.decision.want.verdict import Verdict, verdict_of
from fivespot.core.errors import InvalidSpec
from fivespot.core.protocol.request import Request
from fivespot.core.public.values import short_repr


@attrs.define(kw_only=True)
class Facts:
    """The input of the rules that decide the target.

    Attributes:
        requested: a request that starts a reclaim now.
        override: the annotation's override, even if it has ended. An InvalidSpec says why it is invalid.
        owner_need: why the owner has the host.
        lost_consent: the message for a plain Node that is drained without its consent; else empty.
    """

    obs: Observation
    schedule: Effective
    requested: Request | None
    override: Override | InvalidSpec | None
    now: datetime
    owner_need: OwnerNeed
    lost_consent: str = ""


@attrs.frozen
class _Link:
    """One rule of the chain that decides the target.

    `decides` returns whether the rule applies, `text` what it found (for people), and `up` whether the
    machine is then wanted.
    """

    decider: Decider
    decides: Callable[[Facts], bool]
    text: Callable[[Facts], str]
    up: Callable[[Facts], bool] = lambda _: False


@attrs.frozen(kw_only=True)
class Step:
    """One rule that can decide the target, with its result, as `5spot explain` prints it."""

    decider: Decider
    decides: bool
    up: bool
    text: str

    __repr__ = short_repr()


@attrs.frozen(kw_only=True)
class Target:
    """Whether the machine is wanted, and why, in one sentence.

    `manner` matters only if `up` is False. `until` is the end of an override or an owner's request that
    decides, if it has one.
    """

    up: bool
    decider: Decider
    manner: Manner
    why: str
    until: datetime | None = None

    __repr__ = short_repr()

    @property
    def is_override_on(self) -> bool:
        """Whether an override `on` decides."""
        return self.up and self.decider is Decider.OVERRIDE


def with_kill_switch_of_host(obs: Observation, now: datetime) -> Observation:
    """Return the observation with the kill switch on, if another machine with the same host has it on.

    The owner wants the host back, and any of these machines may have lent it.

    If this machine has its own reason to be out, `host_killed_by` is cleared instead, so that the status
    reports that reason: its own kill switch; or, while it is not lent, a hold or `enabled: false`.
    """
    machine = obs.machine
    if not obs.host_killed_by:
        return obs
    is_held = reclaim.held(machine.status.reclaim) and not is_hold_over(machine, now)
    is_kept_out = is_held or not machine.intent.enabled
    if machine.intent.kill_switch or (is_kept_out and not is_lent(machine.status)):
        return attrs.evolve(obs, host_killed_by="")
    killed_intent = attrs.evolve(machine.intent, kill_switch=True)
    return attrs.evolve(obs, machine=attrs.evolve(machine, intent=killed_intent))


def facts_of(
    obs: Observation,
    now: datetime,
    policy: Policy,
    requested: Request | None,
    *,
    begun: bool,
    lent: bool,
    host: HostReport = EMPTY_HOST_REPORT,
    lost_consent: str = "",
) -> tuple[Verdict, SpotScheduleStatus, Facts]:
    """Return the provider's verdict, the new `status.spotSchedule`, and the Facts that decide the target.

    `begun` says that a loan has begun which status does not record yet. `lent` says that the host is lent,
    or may be lent as far as the controller knows.
    """
    status = obs.machine.status
    reference = obs.machine.intent.schedule
    verdict = verdict_of(obs.provider, reference)
    announced_change = status.next_activation or status.next_cleanup
    # If the provider has never answered, or its answer is unconfirmed, a lent host stays lent, unless its
    # removal has begun or only an override has lent it.
    stays_lent = lent and status.shutdown is None and not decided_by_override(status)
    schedule_status = spot_schedule(
        verdict,
        status.spot_schedule,
        reference,
        now,
        begun=begun,
        stays_lent=stays_lent,
        due=announced_change,
        window=policy.unsteady_window,
    )
    schedule = effective_answer(verdict, schedule_status, machine_exists=stays_lent)
    override = override_of(obs.machine.metadata.annotations)
    need = need_of(obs.machine, host, requested, now)
    facts = Facts(
        obs=obs,
        schedule=schedule,
        requested=requested,
        override=override,
        now=now,
        owner_need=need,
        lost_consent=lost_consent,
    )
    return verdict, schedule_status, facts


def _kill_switch_text(facts: Facts) -> str:
    if other := facts.obs.host_killed_by:
        return messages.host_killed(other)
    return messages.switch("spec.killSwitch", on=facts.obs.machine.intent.kill_switch)


def _reclaim_text(facts: Facts) -> str:
    return facts.owner_need.reclaim.message if facts.owner_need.reclaim else messages.NO_RECLAIM


def _cluster_deleting(facts: Facts) -> bool:
    cluster = value_of(facts.obs.cluster)
    return cluster is not None and cluster.deleting


def _cluster_text(facts: Facts) -> str:
    cluster = f"Cluster {facts.obs.machine.intent.cluster_name}"
    return messages.being_deleted(cluster, deleting=_cluster_deleting(facts))


def _override_text(facts: Facts) -> str:
    override = facts.override
    if isinstance(override, Override):
        return messages.override(str(override), ended=not override.applies(facts.now))
    return str(override) if override is not None else messages.NO_OVERRIDE


def _override_is_on(facts: Facts) -> bool:
    override = in_force(facts.override, facts.now)
    return override is not None and override.active


_CHAIN: Final = (
    _Link(
        Decider.DELETED,
        lambda facts: facts.obs.machine.metadata.deleting,
        lambda facts: messages.being_deleted(
            "the ScheduledMachine", deleting=facts.obs.machine.metadata.deleting
        ),
    ),
    _Link(
        Decider.KILL_SWITCH,
        lambda facts: facts.obs.machine.intent.kill_switch,
        _kill_switch_text,
    ),
    _Link(Decider.RECLAIM, lambda facts: facts.owner_need.reclaim is not None, _reclaim_text),
    _Link(Decider.NO_CONSENT, lambda facts: bool(facts.lost_consent), lambda facts: facts.lost_consent),
    _Link(
        Decider.DISABLED,
        lambda facts: not facts.obs.machine.intent.enabled,
        lambda facts: messages.switch("spec.enabled", on=facts.obs.machine.intent.enabled),
    ),
    _Link(Decider.CLUSTER_DELETING, _cluster_deleting, _cluster_text),
    _Link(
        Decider.OWNER,
        lambda facts: facts.owner_need.has_keep_or_presence and offer_of(facts).up,
        lambda facts: facts.owner_need.causes_after_release_text,
    ),
    _Link(
        Decider.OVERRIDE,
        lambda facts: in_force(facts.override, facts.now) is not None,
        _override_text,
        _override_is_on,
    ),
)
_CHAIN_WITHOUT_OWNER: Final = tuple(
    link for link in _CHAIN if link.decider not in {Decider.RECLAIM, Decider.OWNER}
)
_LISTED_ONLY_IF_APPLYING: Final = frozenset({Decider.NO_CONSENT, Decider.OWNER})


def chain(facts: Facts) -> tuple[Step, ...]:
    """Return all rules with their results, and last the schedule.

    `NoConsent` and `Owner` are listed only if they apply.
    """
    steps = tuple(
        Step(decider=rule.decider, decides=rule.decides(facts), up=rule.up(facts), text=rule.text(facts))
        for rule in _CHAIN
        if rule.decider not in _LISTED_ONLY_IF_APPLYING or rule.decides(facts)
    )
    schedule = facts.schedule
    schedule_step = Step(decider=schedule.decider, decides=True, up=schedule.active, text=schedule.text)
    return (*steps, schedule_step)


def target_of(facts: Facts) -> Target:
    """Return whether the machine should be lent now, by the strongest rule that applies."""
    return _target_by_first_rule(_CHAIN, facts)


def offer_of(facts: Facts) -> Target:
    """Return what the target would be if the owner did not need the host."""
    return _target_by_first_rule(_CHAIN_WITHOUT_OWNER, facts)


def _target_by_first_rule(rules: tuple[_Link, ...], facts: Facts) -> Target:
    for rule in rules:
        if rule.decides(facts):
            return _build_target(facts, rule.decider, rule.text(facts), up=rule.up(facts))
    schedule = facts.schedule
    return _build_target(facts, schedule.decider, schedule.text, up=schedule.active)


def _build_target(facts: Facts, decider: Decider, why: str, *, up: bool) -> Target:
    override = in_force(facts.override, facts.now) if decider is Decider.OVERRIDE else None
    # The kill switch and a reclaim make a removal urgent, whichever rule decides.
    machine = facts.obs.machine
    is_killed_or_requested = machine.intent.kill_switch or facts.requested is not None
    is_urgent = not up and must_leave_now(machine.status, asked=is_killed_or_requested)
    return Target(
        up=up,
        decider=decider,
        manner=Manner.NOW if is_urgent else Manner.GRACEFUL,
        why=why,
        until=override.until if override is not None else _kept_until(facts, decider),
    )


def _kept_until(facts: Facts, decider: Decider) -> datetime | None:
    """Return the end of the owner's keep if the keep, or the hold that it caused, decides the target."""
    hold = facts.owner_need.reclaim
    if decider is Decider.OWNER:
        return facts.owner_need.host.kept_until
    if decider is Decider.RECLAIM and hold is not None and hold.ending_events.when_keep_expires:
        return facts.owner_need.host.kept_until
    return None
