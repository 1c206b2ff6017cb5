"""Apply an event as a user, the node agent or a provider would: change an object, and decide nothing."""

import contextlib
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, assert_never

import attrs

from fivespot.core.api.admission import problems_of_document, problems_of_update
from fivespot.core.api.allowed import DEFAULT_GROUPS, AllowedGroups
from fivespot.core.api.codec import encode
from fivespot.core.api.kinds import scheduled_machine
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.api.merge_patch import merged
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import ClusterView, MachineView
from fivespot.core.decision.reading import read_machine
from fivespot.core.decision.reclaim.manual import reclaimed, request_by_hand
from fivespot.core.decision.spec_host import host_of
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.simulation.fake_cluster import FakeCluster
from fivespot.core.library.simulation.schedules import SimulatedProvider, simulated_provider_of
from fivespot.core.library.simulation.script.events import ScriptEvent, Verb
from fivespot.core.names import RECLAIM_RELEASE, group_of
from fivespot.core.protocol.features import AGENT_FIELDS


def change_machine(fake: FakeCluster, event: ScriptEvent) -> str:
    """Apply a scripted event to a machine's simulated cluster.

    Return why the event has no effect; empty if it has an effect.

    Raises:
        InvalidSpec: a cluster would refuse the edit.
    """
    machine = fake.machine
    if fake.gone:
        return "the machine is deleted"
    match event.verb:
        case Verb.RECLAIM:
            return _request_reclaim(fake, event)
        case Verb.RELEASE:
            return _release(fake)
        case Verb.PRESENT | Verb.AWAY:
            return _move_owner(fake, event)
        case Verb.EDIT:
            fake.machine = _edited_machine(machine, event)
            if fake.machine.intent.cluster_name != machine.intent.cluster_name:
                fake.cluster = Present(ClusterView())  # assume that the newly named Cluster exists
            return ""
        case Verb.UNREADABLE | Verb.READABLE | Verb.ANSWER:
            return "this is no provider"
        case _:
            assert_never(event.verb)


def _move_owner(fake: FakeCluster, event: ScriptEvent) -> str:
    present = event.verb is Verb.PRESENT
    spec = fake.machine.spec
    visit_id = event.index
    fake.owner = fake.owner.with_visit(visit_id, event.at, present=present)
    goes_unnoticed = present and not (spec and spec.has_agent)
    return f"no node agent notices the owner; give the machine spec.{AGENT_FIELDS}" if goes_unnoticed else ""


def _release(fake: FakeCluster) -> str:
    machine = fake.machine
    if not (hold := reclaimed(machine)):
        return "no reclaim keeps the machine out at this time"
    annotations = {**machine.metadata.annotations, RECLAIM_RELEASE: hold.release}
    fake.machine = attrs.evolve(machine, metadata=attrs.evolve(machine.metadata, annotations=annotations))
    return ""


def _request_reclaim(fake: FakeCluster, event: ScriptEvent) -> str:
    if reclaimed(fake.machine):
        return "the machine is reclaimed already"
    if not fake.machine.intent.reclaim_enabled:
        return "the machine ignores requests; give it spec.reclaim or spec.killIfCommands"
    is_plain_node = bool(fake.machine.intent.node_name)
    if is_plain_node and fake.machine.status.lent_since is None:
        return "its Node is not lent at this time"
    if fake.node is None:
        return "the machine is not in its cluster at this time"
    request = request_by_hand(fake.machine, event.reason, event.at)
    fake.node = attrs.evolve(fake.node, annotations={**fake.node.annotations, **request})
    return ""


def edited_hosts(machine: MachineView, events: Iterable[ScriptEvent]) -> Iterator[str]:
    """Yield the machine's host before and after each scripted edit that may change the host."""
    for event in events:
        # The suffix selects `bootstrapSpec` and `infrastructureSpec`.
        may_change_host = any(field.endswith("Spec") or field == "node" for field in map(str, event.spec))
        if may_change_host:
            yield machine.host
            with contextlib.suppress(InvalidSpec):  # the simulation reports a refused edit later
                machine = _edited_machine(machine, event)
            yield machine.host


def _edited_machine(machine: MachineView, event: ScriptEvent) -> MachineView:
    spec = machine.spec
    meta = machine.metadata
    allowed = _groups_allowing(spec)
    kind = scheduled_machine(allowed)
    old = {
        "apiVersion": kind.api_version,
        "kind": kind.name,
        "metadata": {"name": "edited"},
        "spec": encode(spec) if spec is not None else {},
        "status": encode(machine.status),
    }
    new = _patched_document(old, event, allowed)
    if problems := problems_of_update(kind, new, old):
        raise problems[0]
    metadata = attrs.evolve(meta, generation=meta.generation + 1)
    edited = _with_placeholders_of(machine, read_machine(new, kind=kind))
    return attrs.evolve(edited, metadata=metadata, status=machine.status)


def _with_placeholders_of(before: MachineView, edited: MachineView) -> MachineView:
    """Restore a representative's placeholders for Node and host, which reading the edited spec has lost.

    If the edit names a new host, that host stays.
    """
    intent = attrs.evolve(edited.intent, node_name=before.intent.node_name)
    is_host_unchanged = before.spec is not None and edited.host == host_of(before.spec)
    return attrs.evolve(edited, intent=intent, host=before.host if is_host_unchanged else edited.host)


def _groups_allowing(spec: ScheduledMachineSpec | None) -> AllowedGroups:
    """Return the default API groups and those that the spec uses, since the cluster has accepted them."""
    if spec is None or spec.node is not None:
        return DEFAULT_GROUPS
    bootstrap = {*DEFAULT_GROUPS.bootstrap, group_of(spec.bootstrap_spec.api_version)}
    infrastructure = {*DEFAULT_GROUPS.infrastructure, group_of(spec.infrastructure_spec.api_version)}
    return AllowedGroups(bootstrap=tuple(sorted(bootstrap)), infrastructure=tuple(sorted(infrastructure)))


def _patched_document(document: Mapping[str, Any], event: ScriptEvent, allowed: AllowedGroups) -> Any:
    patched = merged(document, {"spec": event.spec})
    if problems := problems_of_document(patched, allowed):
        raise problems[0]
    return patched


def change_provider(simulated: SimulatedProvider, event: ScriptEvent) -> None:
    """Apply a scripted event to a simulated provider: an edit, an answer, or an outage's start or end.

    Raises:
        InvalidSpec: a cluster would refuse the edit.
    """
    match event.verb:
        case Verb.EDIT:
            body = _patched_document(simulated.provider.body, event, DEFAULT_GROUPS)
            simulated.provider = attrs.evolve(simulated.provider, body=body)
            simulated.logic = simulated_provider_of(simulated.provider).logic
            simulated.generation += 1
        case Verb.ANSWER:
            simulated.set_answer(event.at, active=event.active)
        case Verb.UNREADABLE | Verb.READABLE:
            # `outages` counts the ongoing outages, which may overlap.
            simulated.outages += 1 if event.verb is Verb.UNREADABLE else -1
        case Verb.RECLAIM | Verb.RELEASE | Verb.PRESENT | Verb.AWAY:
            return  # events of machines
        case _:
            assert_never(event.verb)
    simulated.disturbed = True  # so that the provider's next update counts as a change
