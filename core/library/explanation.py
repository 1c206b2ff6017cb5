"""Explain why a machine is up or down: each step of precedence, its value, and what the controller waits for.

It evaluates the same chain as `decide`, with the same functions. A fleet has no Nodes or pods, so a
simulation at the given instant supplies them. The explanation shows the stored message if that is still
valid.
"""

from datetime import datetime
from typing import Final

import attrs

from fivespot.core.agent.config.commands import EntryPattern, entry_patterns
from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.duration import Duration
from fivespot.core.api.machine_spec import Rejoin
from fivespot.core.api.machine_status import Decider, ScheduledMachineStatus
from fivespot.core.decision.actions import ChangeNode, Create, Decision, actions_in
from fivespot.core.decision.decide import decide
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.node.notice import Notice, leave_notice_of
from fivespot.core.decision.observation import MachineView, Observation
from fivespot.core.decision.owner.messages import awaits_agent
from fivespot.core.decision.owner.need import postponed_past_keep
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.plain_node.messages import opening
from fivespot.core.decision.policy import DEFAULT_POLICY
from fivespot.core.decision.reclaim.manual import reclaimed
from fivespot.core.decision.reclaim.request import held, release
from fivespot.core.decision.want.target import Step, Target, chain
from fivespot.core.decision.want.verdict import Verdict
from fivespot.core.decision.ways import way_of
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.fleet import Fleet, require_fleet
from fivespot.core.library.provider_tree import Branch, provider_tree
from fivespot.core.library.selection import UnknownMachine, one_called
from fivespot.core.library.simulation.periods import next_window
from fivespot.core.library.simulation.plain_nodes import is_left_alone, with_simulated_heartbeat
from fivespot.core.library.simulation.schedules import ProviderKey
from fivespot.core.library.simulation.world import World
from fivespot.core.library.statements import grouped
from fivespot.core.names import FINALIZER, RECLAIM_HOLD
from fivespot.core.protocol.features import UNLOCK, Trigger
from fivespot.core.protocol.keys import NodeStep
from fivespot.core.public.arguments import require_flag, require_type
from fivespot.core.public.values import short_repr
from fivespot.core.reconcile.hosts import killed_by
from fivespot.core.times.instant import require_aware

DECIDED_BY_STORED_STATUS: Final = "Status"
"""`Answer.decided_by` if only the stored status of the provider is known."""


@attrs.frozen(kw_only=True)
class Explanation:
    """Why one machine is up or down at one instant. Instants are UTC.

    Attributes:
        machine: `namespace/name`.
        at: the instant.
        provider: `kind/name` that the spec refers to; empty if the reference is missing or cannot be used.
        verdict: what that provider says.
        since: when the provider began to give this answer; None if unknown.
        computed: True if the answer was computed for `at`, False if it is the provider's stored status.
        timezone: the provider's zone, UTC where it has none.
        steps: every step of the precedence, strongest first; the first one that decides sets the target.
        target: the desired state, the step that decided it, and the reason.
        held: the last answer that could be read, from status; None if there never was one. `held_from` names
            its provider.
        phase: the stored phase, None if nothing is stored.
        stored: the stored status of the machine.
        waiting: what its controller does or waits for, as `status.message` says it.
        next_transition: when the provider says its answer changes, None when it does not say.
        programs: how the node agent matches each entry of `killIfCommands`.
        triggers: what else makes the agent request the machine back.
        on_unlock, on_load, away_for, keep_awake, wake_up: the fields of `spec.reclaim`.
        hold_ends: what the owner does or sets that ends the hold, in words; empty if nothing.
        notice: the announced end; None without `spec.notice`, or if the machine is not wanted.
        rejoin: the value of `spec.reclaim.rejoin`.
        rejoins_at: when the window opens that ends the hold; None if none does, or if it is unknown.
        tree: the provider and its members, down to the cause of the answer. Only `explain` sets it.
        node: `spec.node.name`; empty for a machine of Cluster API.
        kept_until: the end of `5spot-agent request --until`, also if another step decides.
    """

    machine: str
    at: datetime
    provider: str
    verdict: Verdict
    since: datetime | None = None
    computed: bool = False
    timezone: str = "UTC"
    steps: tuple[Step, ...]
    target: Target
    held: bool | None
    held_from: str | None
    phase: Phase | None
    stored: ScheduledMachineStatus
    waiting: str
    next_transition: datetime | None
    programs: tuple[EntryPattern, ...] = ()
    triggers: tuple[Trigger, ...] = ()
    on_unlock: bool = False
    on_load: str | None = None
    away_for: Duration | None = None
    keep_awake: bool = False
    wake_up: bool = False
    hold_ends: str = ""
    notice: Notice | None = None
    rejoin: Rejoin | None = None
    rejoins_at: datetime | None = None
    tree: Branch | None = None
    node: str = ""
    kept_until: datetime | None = None

    __repr__ = short_repr("machine", "at", "provider", "target", "phase", "waiting")

    @property
    def until(self) -> datetime | None:
        """The earliest time at which the target changes by itself; None if a person or provider must act.

        The target is whether the machine should be lent. The result is never before `kept_until`, up to which
        the owner keeps the host.
        """
        return postponed_past_keep(self.kept_until, self.decides_until)

    @property
    def decides_until(self) -> datetime | None:
        """When the rule that sets the target now, such as an override, ends or changes; None if unknown.

        Unlike `until`, this ignores the time until which the owner keeps the host.
        """
        match self.target.decider:
            case Decider.PROVIDER:
                return self.next_transition
            case Decider.RECLAIM if self.stored.reclaim is not None:
                return self.rejoins_at or self.stored.reclaim.hold_until
            case _:
                return self.target.until

    @property
    def node_report(self) -> str:
        """What the stored status says about the pods, cordon or taints of a plain Node; empty if nothing."""
        undisturbed = condition(self.stored.conditions, reasons.NODE_UNDISTURBED)
        return undisturbed.message if undisturbed is not None else ""

    @property
    def agent_report(self) -> str:
        """The message of the condition AgentReady if it reports a problem; else empty.

        With `awayFor` or `keepAwake`, which depend on the node agent, its start counts as one, too.
        """
        agent_ready = condition(self.stored.conditions, reasons.AGENT_READY)
        if agent_ready is None or agent_ready.status == "True":
            return ""
        depends_on_agent = self.away_for is not None or self.keep_awake
        return agent_ready.message if depends_on_agent or agent_ready.reason != reasons.AGENT_STARTING else ""


@attrs.frozen(kw_only=True)
class Answer:
    """What one provider says at one instant.

    Attributes:
        kind: the kind of the provider.
        namespace: the namespace of the provider.
        name: the name of the provider.
        at: the instant.
        verdict: the answer as a machine reads it.
        decided_by: the reason of its `Ready`, such as `WindowOpen`, if the answer was computed for `at`;
            `Status` if it is the provider's stored status.
        since: when the provider began to give this answer; None if unknown.
        timezone: the provider's zone, UTC if it has none.
        machines: how many machines refer to it.
        why: the message of its `Ready`; empty if the answer was not computed.
    """

    kind: str
    namespace: str
    name: str
    at: datetime
    verdict: Verdict
    decided_by: str
    since: datetime | None
    timezone: str
    machines: int
    why: str = ""

    __repr__ = short_repr()

    @property
    def until(self) -> datetime | None:
        """When the answer changes; None if it never does, or if the provider does not say."""
        return self.verdict.next_transition


def explain_observation(obs: Observation, now: datetime) -> Explanation:
    """Explain one machine from everything that was read about it; TypeError when `now` is naive."""
    now = require_aware(now)
    context = way_of(obs.machine).context_of(obs, now, DEFAULT_POLICY)
    status = obs.machine.status
    meta = obs.machine.metadata
    schedule = obs.machine.intent.schedule
    last_answer = status.spot_schedule
    node_name = obs.machine.intent.node_name
    is_plain_node = bool(node_name)
    spec = obs.machine.spec
    triggers = spec.triggers if spec is not None else ()
    commands = spec.kill_if_commands if spec is not None else None
    reclaim = spec.reclaim if spec is not None else None
    hold = reclaimed(obs.machine)
    return Explanation(
        machine=meta.key,
        at=now,
        provider=schedule.label if schedule is not None else "",
        verdict=context.verdict,
        since=context.verdict.last_transition,
        # A plain Node has no Cluster to be deleted.
        steps=tuple(
            step
            for step in chain(context.facts)
            if not is_plain_node or step.decider is not Decider.CLUSTER_DELETING
        ),
        target=context.target,
        held=last_answer.active if last_answer is not None else None,
        held_from=last_answer.held_from if last_answer is not None else None,
        phase=Phase(status.phase) if status.phase is not None else None,
        stored=status,
        waiting=_next_step_message(decide(_with_finalizer(obs), now)),
        next_transition=context.verdict.next_transition,
        notice=leave_notice_of(context),
        rejoin=obs.machine.intent.rejoin,
        programs=entry_patterns(commands or ()),
        triggers=triggers,
        on_unlock=UNLOCK in triggers,
        on_load=reclaim.on_load if reclaim else None,
        away_for=obs.machine.intent.away_for,
        keep_awake=bool(reclaim and reclaim.keep_awake),
        wake_up=bool(reclaim and reclaim.wake_up),
        hold_ends=hold.ends if hold is not None else "",
        node=node_name,
        kept_until=context.facts.owner_need.host.kept_until,
    )


def _with_finalizer(obs: Observation) -> Observation:
    """Without the finalizer, the decision would only add it, and there would be nothing to explain."""
    meta = obs.machine.metadata
    if FINALIZER in meta.finalizers or meta.deleting:
        return obs
    with_finalizer = attrs.evolve(meta, finalizers=(*meta.finalizers, FINALIZER))
    return attrs.evolve(obs, machine=attrs.evolve(obs.machine, metadata=with_finalizer))


def _next_step_message(decision: Decision) -> str:
    """The actions that begin a loan set no status message, so they are described here."""
    actions = actions_in(decision.groups)
    for action in actions:
        if isinstance(action, ChangeNode) and action.step is NodeStep.LEND:
            return opening(action.node)
    created = [f"{it.manifest['kind']} {it.name}" for it in actions if isinstance(it, Create)]
    if created:
        return f"to be created: {', '.join(created)}"
    return decision.status.message or ""


def explain(fleet: Fleet, machine: str, at: datetime, *, stored: bool = False) -> Explanation:
    """Explain a machine of a fleet at an instant.

    Args:
        fleet: machines and providers.
        machine: the machine to explain, as NAME or NAMESPACE/NAME.
        at: the instant, with a time zone.
        stored: use the stored status of providers that have one, and the stored message of the machine.
            Otherwise compute the answers for `at`.

    Raises:
        InvalidSpec: no machine has this name, or several namespaces have one.
        TypeError: `at` is naive.
    """
    require_fleet(fleet)
    require_type("machine", machine, str, "a name, such as the `key` of a Machine")
    try:
        subject = one_called(fleet, machine)
    except UnknownMachine as error:
        raise InvalidSpec("machine", machine, error.remedy) from error
    world = _simulation_at(
        attrs.evolve(fleet, machines=fleet.sharing_host(subject)), require_aware(at), stored=stored
    )
    host_killed_by = killed_by(subject.view, [each.view for each in fleet.machines])
    explanation = _explain_in_simulation(world, subject.key, host_killed_by, stored=stored)
    schedule = subject.view.intent.schedule
    if schedule is None or subject.provider_key not in world.providers:
        return explanation
    members = world.providers.members(subject.view.metadata.namespace)
    return attrs.evolve(explanation, tree=provider_tree(schedule, members, world.now))


def verdicts(fleet: Fleet, at: datetime, *, stored: bool = False) -> tuple[Explanation, ...]:
    """Explain each machine of a fleet at one instant, sorted by namespace and name.

    Nothing is changed: this is a dry run. With `stored`, use the stored status of providers that have one,
    and the stored message of each machine. Otherwise compute the answers for `at`.

    Raises:
        TypeError: `at` is naive.
    """
    require_fleet(fleet)
    world = _simulation_at(fleet, require_aware(at), stored=stored)
    kill_switched_by_host = grouped(
        (it.view for it in fleet.machines if it.view.intent.kill_switch), lambda it: it.host
    )
    return tuple(
        _explain_in_simulation(
            world,
            each.key,
            killed_by(each.view, kill_switched_by_host.get(each.view.host, ())),
            stored=stored,
        )
        for each in sorted(fleet.machines, key=lambda each: each.key)
    )


def answers(fleet: Fleet, at: datetime) -> tuple[Answer, ...]:
    """Return each provider's answer at `at`, by namespace, name and kind. A naive `at` raises TypeError."""
    require_fleet(fleet)
    at = require_aware(at)
    world = _simulation_at(fleet, at, stored=False)
    found = (_provider_answer(world, key, at) for key in world.providers)
    return tuple(sorted(found, key=lambda it: (it.namespace, it.name, it.kind)))


def _provider_answer(world: World, key: ProviderKey, at: datetime) -> Answer:
    simulated = world.providers[key]
    provider = simulated.provider
    verdict = simulated.verdict
    since = verdict.last_transition
    ready = None
    if simulated.logic is not None:
        since = world.providers.answer_since(key, at)
        ready = condition(simulated.status.conditions, reasons.READY)
    return Answer(
        kind=provider.kind,
        namespace=provider.namespace,
        name=provider.name,
        at=at,
        verdict=_with_last_transition(verdict, since),
        decided_by=(ready.reason if ready is not None else None) or DECIDED_BY_STORED_STATUS,
        since=since,
        timezone=world.providers.timezone(key),
        machines=len(world.machine_keys_by_provider.get(key, ())),
        why=(ready.message if ready is not None else None) or "",
    )


def _with_last_transition(verdict: Verdict, since: datetime | None) -> Verdict:
    """In a computed status, the last transition is the instant of the computation, so replace it."""
    return attrs.evolve(verdict, last_transition=since) if verdict.resolved else verdict


def _simulation_at(fleet: Fleet, at: datetime, *, stored: bool) -> World:
    require_flag("stored", stored)
    world = World.of(fleet, at)
    for key in world.providers.members_first():
        keeps_stored_status = stored and world.providers[key].view.status is not None
        if not keeps_stored_status:
            world.providers.advance_one(key, at)
    return world


def _explain_in_simulation(world: World, key: str, host_killed_by: str, *, stored: bool) -> Explanation:
    """Explain the machine `key`, and add what one observation cannot show.

    This changes `world`: it releases the machine's hold if that is over, and gives the Node a heartbeat.
    """
    place = world.places[key]
    rejoins_at = _end_hold_if_due(world, key, is_status_current=stored)
    place.fake.node = with_simulated_heartbeat(place.fake.machine, place.fake.node, world.now)
    obs = attrs.evolve(place.fake.observe(world.provider_seen_by(key)), host_killed_by=host_killed_by)
    explanation = explain_observation(obs, world.now)
    explanation = _with_owner_caveats(attrs.evolve(explanation, rejoins_at=rejoins_at))
    explanation = _with_stored_message(explanation, place.fake.machine, is_status_current=stored)
    if place.provider is None or place.provider not in world.providers:
        return explanation
    return _with_provider_times(explanation, world, place.provider)


def _with_stored_message(
    explanation: Explanation, machine: MachineView, *, is_status_current: bool
) -> Explanation:
    """Return the explanation with the message of the machine's status as `waiting`, if that is still valid.

    The controller wrote that message from the real pods and Node, which a simulation lacks. A message that
    the Node may not be touched, as without its consent, stays valid even in an old status.
    """
    message = machine.status.message
    if message and (is_status_current or is_left_alone(machine)):
        return attrs.evolve(explanation, waiting=message)
    return explanation


def _with_provider_times(explanation: Explanation, world: World, key: ProviderKey) -> Explanation:
    provider = world.providers[key]
    # `answer_changes` is empty if the simulation has kept the stored status.
    is_computed = provider.logic is not None and bool(provider.answer_changes)
    since = explanation.since
    verdict = explanation.verdict
    if is_computed:
        since = world.providers.answer_since(key, world.now)
        verdict = _with_last_transition(verdict, since)
    timezone = world.providers.timezone(key)
    return attrs.evolve(explanation, verdict=verdict, since=since, computed=is_computed, timezone=timezone)


def _with_owner_caveats(explanation: Explanation) -> Explanation:
    """Correct the texts of an explanation that depend on whether the owner is away.

    `explain` does not read the Node, so it can only simulate the agent's report on the owner.
    """
    scheduled = condition(explanation.stored.conditions, reasons.SCHEDULED)
    waits_for_owner_to_leave = explanation.target.decider is Decider.OWNER and not explanation.kept_until
    if waits_for_owner_to_leave and scheduled and scheduled.reason == reasons.WAITING_FOR_OWNER:
        # Only this stored message shows what the real agent has reported.
        return _with_owner_message(explanation, scheduled.message)
    is_about_to_be_lent = explanation.target.up and not is_lent(explanation.stored)
    if explanation.away_for is not None and is_about_to_be_lent:
        target = attrs.evolve(explanation.target, why=f"{explanation.target.why}, if the owner is away")
        return attrs.evolve(
            explanation, target=target, waiting=awaits_agent(explanation.node, explanation.away_for.text)
        )
    return explanation


def _with_owner_message(explanation: Explanation, message: str) -> Explanation:
    steps = tuple(
        attrs.evolve(step, text=message) if step.decider is Decider.OWNER else step
        for step in explanation.steps
    )
    target = attrs.evolve(explanation.target, why=message)
    return attrs.evolve(explanation, target=target, steps=steps, waiting=message)


def _end_hold_if_due(world: World, key: str, *, is_status_current: bool) -> datetime | None:
    """Release a hold with `rejoin: NextWindow` if it is over; else return when it will end, if known."""
    place = world.places[key]
    machine = place.fake.machine
    provider = place.provider
    hold = machine.status.reclaim
    if hold is None or not held(hold) or machine.intent.rejoin is not Rejoin.NEXT_WINDOW:
        return None
    if provider is None or provider not in world.providers:
        return None
    # With an older status, a window may have opened already. Then search from a time that the hold records.
    recorded_at = hold.inactive_since or hold.observed_at or world.now
    search_from = world.now if is_status_current else recorded_at
    opens = next_window(world.providers, provider, search_from)
    if opens is None or opens > world.now:
        return opens
    annotations = {name: text for name, text in machine.metadata.annotations.items() if name != RECLAIM_HOLD}
    place.fake.machine = attrs.evolve(
        machine,
        metadata=attrs.evolve(machine.metadata, annotations=annotations),
        status=attrs.evolve(machine.status, reclaim=release(hold)),
    )
    return None
