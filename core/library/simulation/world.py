"""A discrete-event simulation: a queue of timed events, the providers, and the machines with their reconcile.

Nothing happens between events, so the cost of a simulated year depends only on the number of transitions. At
each instant, every affected machine is reconciled until nothing changes any more. Every run checks that this
ends, and that phases change only as `may_follow` permits.
"""

import heapq
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from datetime import datetime
from typing import Any, Final

import attrs

from fivespot.core.decision.actions import Create, Delete, Role
from fivespot.core.decision.knowledge import Absent, Known, value_of
from fivespot.core.decision.observation import MachineView, ProviderView
from fivespot.core.decision.policy import DEFAULT_POLICY, Policy
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.fleet import Fleet, Machine, Provider
from fivespot.core.library.simulation.agents import ALWAYS_AWAY
from fivespot.core.library.simulation.announcements import with_read_times
from fivespot.core.library.simulation.delays import NO_DELAYS, Delays
from fivespot.core.library.simulation.fake_cluster import cluster_from_status
from fivespot.core.library.simulation.fake_ports import FakePorts, run_without_event_loop
from fivespot.core.library.simulation.history import History
from fivespot.core.library.simulation.place import InvariantBroken, Place
from fivespot.core.library.simulation.plain_nodes import by_node, node_of, owner_from_status
from fivespot.core.library.simulation.schedules import ProviderKey, Providers
from fivespot.core.library.simulation.script.effects import change_machine, change_provider
from fivespot.core.library.simulation.script.events import ScriptEvent, Verb
from fivespot.core.library.simulation.shortcuts import may_copy_windows
from fivespot.core.reconcile.hosts import Hosts
from fivespot.core.times.instant import add_clamped

_MAX_RECONCILES: Final = 64
"""The most reconciles of one machine at one instant. One that still changes after that would never stop."""


@attrs.define(kw_only=True)
class World:
    """A fleet in virtual time. Only `run` advances `now`.

    Attributes:
        on_settled: called at the end of an instant, for each reconciled machine that allows a checkpoint.
        providers_after_edits: all providers, after each instant at which a script has edited a composite.
    """

    start: datetime
    now: datetime
    policy: Policy
    delays: Delays
    providers: Providers
    places: dict[str, Place]
    machine_keys_by_provider: dict[ProviderKey, list[str]]
    on_settled: Callable[[Place, datetime], None] = lambda _place, _at: None
    providers_after_edits: dict[datetime, Sequence[Provider]] = attrs.field(factory=dict)
    _queue: list[tuple[datetime, int, str, Any, str]] = attrs.field(factory=list)
    _sequence: int = 0
    _views: dict[str, MachineView] = attrs.field(factory=dict)
    _to_reconcile: dict[str, None] = attrs.field(factory=dict)
    _reconciled: dict[str, Place] = attrs.field(factory=dict)
    _hosts: Hosts = attrs.field()
    _queued_boundaries: dict[ProviderKey, datetime] = attrs.field(factory=dict)
    _script_events_left: Counter[str | ProviderKey] = attrs.field(factory=Counter)

    @_hosts.default
    def _no_hosts_yet(self) -> Hosts:
        """Return the empty index by which machines with the same host take turns, as in the controller."""

        def has_capi_machine(view: MachineView) -> bool:
            return self.places[view.metadata.key].fake.capi is not None

        return Hosts(self._views, exists=has_capi_machine, enqueue=self._enqueue)

    @classmethod
    def of(
        cls, fleet: Fleet, start: datetime, *, policy: Policy = DEFAULT_POLICY, delays: Delays | None = None
    ) -> World:
        """Return the fleet at `start`, before the first reconcile."""
        providers = Providers(with_read_times(fleet).providers)
        places: dict[str, Place] = {}
        machine_keys_by_provider: dict[ProviderKey, list[str]] = {}
        for machine in fleet.machines:
            provider_key = machine.provider_key
            uid = machine.view.metadata.uid or f"uid-{machine.key}"
            view = attrs.evolve(machine.view, metadata=attrs.evolve(machine.view.metadata, uid=uid))
            places[machine.key] = Place(
                key=machine.key,
                fake=cluster_from_status(view, machine.cluster, start),
                provider=provider_key,
                history=History(start, last_answer_change=(None, None)),
            )
            if provider_key is not None:
                machine_keys_by_provider.setdefault(provider_key, []).append(machine.key)
        # Machines that name the same Node in `spec.node` share that Node and its owner.
        for machines_of_node in by_node(fleet.machines):
            first_machine = machines_of_node[0].view
            node = node_of(first_machine)
            owner = owner_from_status(first_machine, start)
            keys = tuple(machine.key for machine in machines_of_node)
            for machine_key in keys:
                place = places[machine_key]
                place.fake.node = node
                place.fake.owner = owner
                place.keys_sharing_node = keys
        return cls(
            start=start,
            now=start,
            # A simulated agent never fails, so its heartbeat need not expire. The hourly updates of labels
            # and annotations are left out to save reconciles.
            policy=attrs.evolve(policy, agent_silent_after=None, label_hours=False, renew_marks=False),
            delays=delays or Delays(),
            providers=providers,
            places=places,
            machine_keys_by_provider=machine_keys_by_provider,
        )

    def run(self, end: datetime, script: Sequence[ScriptEvent] = ()) -> None:
        """Simulate from `now` up to, but without, `end`. Raise InvalidSpec if an edit is refused.

        The providers get their first answers, and the machines their starting phases. Then the queued events
        and those of `script` run in order of time. The results are in each machine's history.
        """
        self._apply_starting_events(script)
        self._script_events_left.update(event.machine or event.target for event in script)
        for key in self.providers.members_first():
            self._advance_provider(key)
        self._start_machines()
        for event in script:
            self._queue_event(event.at, "script", event)
        while self._queue and self._next_event_at() < end:
            if self._next_event_at() > self.now:
                self._end_instant()
            self._run_next_instant()
        self.now = end

    def _start_machines(self) -> None:
        for place in self.places.values():
            self._resume_machine(place)
            self._reindex(place)
        # `_reindex` has enqueued machines. Drop them: `_skip_to_starting_phases` chooses for itself which
        # machines it reconciles without delays.
        self._to_reconcile.clear()
        self._skip_to_starting_phases()
        self._settle(
            key for key, place in self.places.items() if not place.is_covered_by_checkpoint(self.now)
        )

    def _apply_starting_events(self, script: Sequence[ScriptEvent]) -> None:
        """Apply the script's answers and owners' arrivals that are at `start`, before the first reconcile."""
        for event in script:
            if event.at != self.now:
                continue
            if event.verb is Verb.ANSWER:
                # Applied now, the answer decides the machine's starting phase, as a computed answer does.
                change_provider(self.providers[event.target], event)
            elif event.verb is Verb.PRESENT and event.machine:
                # If the owner arrived only after the first reconcile, the machine would begin lent, and be
                # reclaimed at once.
                change_machine(self.places[event.machine].fake, event)
                self._share_node(self.places[event.machine])

    def _next_event_at(self) -> datetime:
        return self._queue[0][0]

    def _end_instant(self) -> None:
        """Offer checkpoints before the clock advances. Only a machine with events ahead needs one."""
        for key, place in self._reconciled.items():
            if self._script_events_left[key] and not place.pending_capi_events:
                self.on_settled(place, self.now)
        self._reconciled.clear()

    def _skip_to_starting_phases(self) -> None:
        """Bring machines without a status into the phase that their provider's long-standing answer implies.

        This happens without delays, and their histories begin with that phase, without a transition.
        """
        delays = self.delays
        self.delays = NO_DELAYS
        latest_join_start = add_clamped(self.now, -(delays.provision + delays.join))
        keys = [place.key for place in self.places.values() if self._starts_settled(place, latest_join_start)]
        self._settle(keys)
        while self._queue and self._next_event_at() == self.now:
            self._run_next_instant()
        self.delays = delays
        for key in keys:
            self.places[key].history.begin_with_last()

    def _starts_settled(self, place: Place, cutoff: datetime) -> bool:
        """Return whether the machine begins the simulation in its final phase, with no join to wait for.

        It does if it has no stored status, and its provider has given the same answer since `cutoff` or
        earlier: a join would have finished by now. An answer of unknown age counts as old enough. For a plain
        Node (`spec.node`), which needs no join, the age does not matter.
        """
        if (
            place.fake.machine.status.phase is not None
            or place.provider is None
            or place.provider not in self.providers
        ):
            return False
        answered_since = self.providers.answer_since(place.provider, self.now)
        is_plain_node = bool(place.keys_sharing_node)  # only a machine with `spec.node` has these keys
        return answered_since is None or answered_since <= cutoff or is_plain_node

    def provider_seen_by(self, place_key: str) -> Known[ProviderView]:
        """Return what the provider of a machine publishes now."""
        key = self.places[place_key].provider
        found = self.providers.get(key) if key is not None else None
        return found.read_result if found is not None else Absent(live=True)

    def _run_next_instant(self) -> None:
        self.now = self._next_event_at()
        affected: list[str] = []
        while self._queue and self._next_event_at() == self.now:
            _, _, kind, subject, uid = heapq.heappop(self._queue)
            affected += self._run_event(kind, subject, uid)
        self._settle(affected)

    def _run_event(self, kind: str, subject: Any, uid: str) -> Iterable[str]:
        """Run one event of the queue. Return the keys of the machines that need a reconcile.

        `kind` is `boundary` for a provider's next change, `script` for a scripted event, `wake` for a
        requeue, or a step of Cluster API. `subject` is the provider's key, the scripted event or the
        machine's key. Only a step of Cluster API has a `uid`: that of its Machine.
        """
        if kind == "boundary":
            due_at = self.providers[subject].next_update_at
            if due_at is not None and due_at > self.now:  # a composite whose member has answered in time
                self._queue_boundary(subject)
                return ()
            return self._advance_provider(subject)
        if kind == "script":
            try:
                return self._apply_script_event(subject)
            except InvalidSpec as error:
                raise error.below(f"script[{subject.index}]") from error
        place = self.places[subject]
        if kind == "wake":
            if place.requeue_at != self.now:
                return ()  # the requeue was replaced or cancelled
            place.requeue_at = None
            return (subject,)
        return self._run_capi_step(kind, place, uid)

    def _run_capi_step(self, step: str, place: Place, uid: str) -> Iterable[str]:
        place.pending_capi_events -= 1
        cluster = value_of(place.fake.cluster)
        if cluster is not None and cluster.paused:
            return ()
        if step == "provision":
            place.fake.provision(uid)
            self._queue_capi_step(add_clamped(self.now, self.delays.join), "join", place, uid)
        elif step == "join":
            place.fake.join(uid)
        else:
            place.fake.remove(uid)
        return (place.key,)

    def _apply_script_event(self, event: ScriptEvent) -> Iterable[str]:
        """Apply an event of the script. Return the machines that it affects."""
        if event.machine is None:
            affected = self._apply_provider_event(event)
        else:
            affected = self._apply_machine_event(self.places[event.machine], event)
        self._script_events_left[event.machine or event.target] -= 1
        return affected

    def _apply_provider_event(self, event: ScriptEvent) -> Iterable[str]:
        change_provider(self.providers[event.target], event)
        if event.verb is Verb.EDIT:
            self.providers.rebuild_indexes()
            is_composite = bool(self.providers[event.target].references)
            if is_composite:
                # Save a snapshot of all providers, for the warnings that are computed after the run.
                self.providers_after_edits[self.now] = [it.provider for it in self.providers.values()]
        return self._advance_provider(event.target)

    def _apply_machine_event(self, place: Place, event: ScriptEvent) -> Iterable[str]:
        why_ignored = change_machine(place.fake, event)
        place.ignored.append(why_ignored)
        self._share_node(place)
        self._reindex(place)
        self._follow_edited_schedule(place)
        return [place.key]

    def _follow_edited_schedule(self, place: Place) -> None:
        provider = Machine(view=place.fake.machine).provider_key
        if provider is None or provider == place.provider:
            return
        if place.provider is not None:
            self.machine_keys_by_provider[place.provider].remove(place.key)
        self.machine_keys_by_provider.setdefault(provider, []).append(place.key)
        place.provider = provider
        place.history.provider_switches.append((self.now, provider))

    def _queue_boundary(self, key: ProviderKey) -> None:
        next_change_at = self.providers[key].next_update_at
        if next_change_at is not None and next_change_at != self._queued_boundaries.get(key):
            self._queued_boundaries[key] = next_change_at
            self._queue_event(next_change_at, "boundary", key)

    def _advance_provider(self, key: ProviderKey) -> Iterable[str]:
        """Update a provider and the composites above it. Return the machines that need a reconcile."""
        changed_providers = self.providers.advance(key, self.now)
        self._queue_boundary(key)
        to_reconcile = []
        for provider in changed_providers:
            to_reconcile += self._pass_answer_to_machines(provider)
        return to_reconcile

    def _pass_answer_to_machines(self, provider: ProviderKey) -> list[str]:
        to_reconcile = []
        for key in self.machine_keys_by_provider.get(provider, ()):
            place = self.places[key]
            if place.is_covered_by_checkpoint(self.now):
                continue
            has_script_events = bool(self._script_events_left[provider] or self._script_events_left[key])
            if not place.copy_earlier_reaction(
                self.now, self.providers[provider], scripted=has_script_events
            ):
                to_reconcile.append(key)
        return to_reconcile

    def _enqueue(self, keys: Iterable[str]) -> None:
        """Mark these machines for a reconcile at this instant. Sorting makes runs repeatable."""
        self._to_reconcile.update(dict.fromkeys(sorted(keys)))

    def _reindex(self, place: Place) -> None:
        """Update the caches and the index of hosts for a changed machine, as the controller's watch does."""
        place.may_copy_reactions = may_copy_windows(place.fake.machine)
        self._views[place.key] = place.fake.machine
        if place.fake.gone:
            del self._views[place.key]
        self._hosts.changed(place.key)

    def _settle(self, keys: Iterable[str]) -> None:
        """Reconcile these machines, and those that wait for their hosts, until nothing changes."""
        self._enqueue(keys)
        while self._to_reconcile:
            for key in list(self._to_reconcile):
                place = self.places[key]
                self._reconciled[key] = place
                del self._to_reconcile[key]
                self._reconcile_until_stable(place)

    def _reconcile_until_stable(self, place: Place) -> None:
        place.busy_for = max(place.busy_for, self.now - place.history.episode_began_at)
        for _ in range(_MAX_RECONCILES):
            if place.fake.gone or not self._reconcile(place):
                return
        message = f"{place.key} did not come to rest at {self.now.isoformat()}"
        raise InvariantBroken(message)

    def _reconcile(self, place: Place) -> bool:
        """Run the controller's reconcile once, and record it. Return whether to reconcile again now."""
        fake = place.fake
        machine_before = place.fake.machine
        node_before = place.fake.node
        # The simulated agent reports whether the owner is at the host. Skip it if the owner never comes.
        if fake.owner is not ALWAYS_AWAY:
            fake.run_agent(self.now)
        ports = FakePorts(
            fake=fake,
            provider=self.provider_seen_by(place.key),
            at=self.now,
            origin=self.start,
            hosts=self._hosts,
        )
        result = run_without_event_loop(
            ports.reconciler(self.policy).reconcile(place.key, machine_before, place.memory)
        )
        for decision in ports.stored_decisions:
            place.record_status(self.now, machine_before.status, decision)
        for action in ports.performed:
            self._queue_capi_reaction(place, action)
        if fake.node is not node_before:
            self._share_node(place)
        if fake.gone:
            self._record_deletion(place)
        if ports.stored_decisions or ports.performed or result.requeue_at_once:
            self._reindex(place)
            return True
        place.record_owner_wait(self.now)
        requeue_times = [ports.instant(time) for time in result.requeue_times]
        owner_away_at = fake.owner.away_at(fake.node, self.now)
        self._requeue(place, min(filter(None, (*requeue_times, owner_away_at)), default=None))
        return False

    def _record_deletion(self, place: Place) -> None:
        status = place.fake.machine.status
        text = "nothing is left"
        place.record_phase_change(
            self.now,
            before=status.phase,
            after=None,
            cause=f"Deleted: {text}",
            decided_by=status.decided_by,
            summary=text,
        )

    def _share_node(self, place: Place) -> None:
        """Each machine has a fake cluster of its own, so copy a shared Node to the others that name it."""
        for other in map(self.places.__getitem__, place.keys_sharing_node):
            if (other.fake.node, other.fake.owner) != (place.fake.node, place.fake.owner):
                other.fake.node = place.fake.node
                other.fake.agent_config = place.fake.agent_config
                other.fake.owner = place.fake.owner
                self._enqueue([other.key])

    def _queue_capi_reaction(self, place: Place, action: object) -> None:
        capi = place.fake.capi
        if capi is None:
            return
        if isinstance(action, Create) and action.role is Role.MACHINE:
            self._queue_capi_step(
                add_clamped(self.now, self.delays.provision), "provision", place, capi.metadata.uid
            )
        elif isinstance(action, Delete) and action.role is Role.MACHINE:
            self._queue_capi_step(
                add_clamped(self.now, self.delays.remove), "remove", place, capi.metadata.uid
            )

    def _resume_machine(self, place: Place) -> None:
        """Record the stored phase, and continue what Cluster API was doing when the status was stored."""
        status = place.fake.machine.status
        if place.is_covered_by_checkpoint(self.now):
            if place.requeue_at is not None:
                self._queue_event(place.requeue_at, "wake", place.key)
            return
        if status.phase is not None:
            place.record_phase_change(
                self.now,
                before=None,
                after=status.phase,
                cause=status.message or "",
                decided_by=status.decided_by,
                check=False,  # a stored phase may be any phase, so do not check the transition
            )
        self._resume_capi_join(place)

    def _resume_capi_join(self, place: Place) -> None:
        capi = place.fake.capi
        if capi is None:
            return
        uid = capi.metadata.uid
        if place.fake.node is None:
            self._queue_capi_step(add_clamped(self.now, self.delays.provision), "provision", place, uid)
        elif not place.fake.node.ready:
            self._queue_capi_step(add_clamped(self.now, self.delays.join), "join", place, uid)

    def _requeue(self, place: Place, at: datetime | None) -> None:
        """Queue a reconcile of the machine for `at`, in place of an earlier requeue. None does nothing."""
        if at is not None and at != place.requeue_at:
            place.requeue_at = at
            self._queue_event(at, "wake", place.key)

    def _queue_capi_step(self, when: datetime, step: str, place: Place, uid: str) -> None:
        place.pending_capi_events += 1
        self._queue_event(when, step, place.key, uid)

    def _queue_event(
        self, when: datetime, kind: str, subject: str | ProviderKey | ScriptEvent, uid: str = ""
    ) -> None:
        """Add an event for `_run_event` to the queue. Events of the same instant keep their order."""
        self._sequence += 1
        heapq.heappush(self._queue, (when, self._sequence, kind, subject, uid))
