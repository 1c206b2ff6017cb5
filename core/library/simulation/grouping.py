"""Group the machines that will behave alike, so that only one representative of each group is simulated.

A representative has placeholders, such as `{NODE#}`, for all that tells the members apart in a message:
names, host, Node and stored message. A machine that is like no other one represents itself.

Machines with the same host take turns on it. So whole hosts are compared, each with all its machines. These
are sorted into rows of machines with the same future. Of alike hosts, the rows at one position form a group.
"""

import re
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from datetime import UTC, datetime
from operator import attrgetter
from typing import Any, Final

import attrs

from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.api.machine_status import ScheduledMachineStatus, reason_of
from fivespot.core.decision.cluster_api.spec_check import blocks_creation
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.plain_node.consent import is_finishing_loan
from fivespot.core.library.fleet import Machine
from fivespot.core.library.simulation.owner_detection import DETECTION_FIELDS, detection_key
from fivespot.core.library.simulation.plain_nodes import lasting_conditions
from fivespot.core.library.simulation.script.effects import edited_hosts
from fivespot.core.library.simulation.script.events import ScriptEvent, Verb
from fivespot.core.library.simulation.shortcuts import FIELDS_THAT_ALLOW_GROUPING, may_affect_decisions
from fivespot.core.library.statements import grouped

MESSAGE_PLACEHOLDER: Final = "{MESSAGE#}"
NODE_PLACEHOLDER: Final = "{NODE#}"
_SAFE_WORD: Final = re.compile(r"[\w.:-]*", re.ASCII)
"""A word that can replace a placeholder in a table, in JSON and in YAML, without quotes or escapes."""
_FOR_CLUSTER_API: Final = ("bootstrap_spec", "infrastructure_spec", "machine_template")
"""Addresses, versions and labels. Of the embedded objects, only the kinds and `harm` affect decisions."""
_COMPARED_IN_PART: Final = (*_FOR_CLUSTER_API, *DETECTION_FIELDS, "node")
_DECIDING_FIELDS: Final = attrgetter(
    *(name for name in attrs.fields_dict(ScheduledMachineSpec) if name not in _COMPARED_IN_PART),
    *(f"{embedded}.{field}" for embedded in _FOR_CLUSTER_API[:2] for field in ("api_version", "kind")),
)
_STATUS_FIELDS_OF_THE_PAST: Final = (
    "last_node", "last_host", "last_join", "last_scheduled_time", "failed_joins", "provider_id", "spec_check",
    "observed_generation", "return_deadline", "record", "last_size",
)  # fmt: skip
"""Fields of status that differ from machine to machine, but change no phase of a simulated one."""
_CLEARED_DRAIN_FIELDS: Final[Mapping[str, Any]] = {
    **dict.fromkeys(("started_at", "drain_deadline", "deadline", "drained_at", "remaining_pods")),
    "cordoned": False,
    "blocked_by": (),
}
_COMPARED_EVENT_FIELDS: Final = attrgetter(
    *attrs.fields_dict(ScriptEvent).keys() - {"index", "at", "target", "timezone", "spec"}
)
_REFERENCES: Final = ("machine_ref", "bootstrap_ref", "infrastructure_ref", "node_ref")
_LONG_AGO: Final = datetime(2000, 1, 1, tzinfo=UTC)

Script = Mapping[str, Sequence[ScriptEvent]]
"""The events of each machine, by `namespace/name`."""
_Rows = list[list[Machine]]
"""The machines of one host, in the order of their names. Those of one row have the same future."""


@attrs.frozen(kw_only=True)
class Member:
    """A machine of a group.

    Attributes:
        placeholder_values: the machine's own value for each placeholder, except MESSAGE.
        message: its stored message, with placeholders.
        reason: the reason of its stored condition Ready. The representative may lack that condition.
    """

    machine: Machine
    placeholder_values: Mapping[str, str] = attrs.field(factory=dict)
    message: str = ""
    reason: str = ""


@attrs.frozen(kw_only=True)
class MachineGroup:
    """Machines with the same future, and the representative that is simulated for them.

    Attributes:
        events: the script's events for the representative: those of the member whose events are earliest.
        shares_host: whether another machine has its host, or may get it by an edit.
    """

    representative: Machine
    members: tuple[Member, ...]
    events: tuple[ScriptEvent, ...]
    shares_host: bool


def is_one_reclaim(events: Sequence[ScriptEvent]) -> bool:
    """Return whether a machine's only scripted event is one reclaim."""
    return len(events) == 1 and events[0].verb is Verb.RECLAIM


def fill_placeholders(text: str, words: Mapping[str, str]) -> str:
    """Replace the placeholders in a text about a representative with a member's values, `words`."""
    if "{" in text:
        for placeholder, word in words.items():
            text = text.replace(placeholder, word)
    return text


def once_per_group[M, T](
    members: Iterable[M], groups: Iterable[Sequence[M]], compute: Callable[[M], T]
) -> Iterator[tuple[M, T]]:
    """Yield each member with the result of `compute` for the first member of its group.

    Each member is in one of the `groups`, and a group has its members in the order of `members`. The result
    is computed once for each group, and freed after the group's last member.
    """
    group_of = {id(member): group for group in groups for member in group}
    values: dict[int, T] = {}
    for member in members:
        group = group_of[id(member)]
        if member is group[0]:
            values[id(group)] = compute(member)
        if member is group[-1]:
            yield member, values.pop(id(group))
        else:
            yield member, values[id(group)]


def group_machines(machines: Sequence[Machine], script: Script) -> list[MachineGroup]:
    """Return the groups. Each machine is a member of exactly one."""
    # A scripted edit may move a machine to another host, which then has several machines.
    edited_host_keys = {
        _host_key(machine, host)
        for machine in machines
        for host in edited_hosts(machine.view, script.get(machine.key, ()))
    }
    groups = []
    for index, (key, hosts) in enumerate(_alike_hosts(machines, script, edited_host_keys).items()):
        has_several_machines = sum(map(len, hosts[0])) > 1
        is_host_edited = key in edited_host_keys  # `_alike_hosts` lists such a host under its own key
        shares_host = has_several_machines or is_host_edited
        for representative, members in _representatives(hosts, index):
            events = _events_of_representative(representative, members, script)
            groups.append(
                MachineGroup(
                    representative=representative, members=members, events=events, shares_host=shares_host
                )
            )
    return groups


def _alike_hosts(
    machines: Sequence[Machine], script: Script, edited_host_keys: Collection[Hashable]
) -> dict[Hashable, list[_Rows]]:
    by_name = sorted(machines, key=attrgetter("key"))
    by_host = grouped(by_name, lambda machine: _host_key(machine, machine.view.host))
    alike: dict[Hashable, list[_Rows]] = {}
    for host_key, sharing in by_host.items():
        is_simulated_alone = host_key in edited_host_keys or any(
            needs_own_simulation(machine.view, script.get(machine.key, ())) for machine in sharing
        )
        if is_simulated_alone:
            one_row_each = [[machine] for machine in sharing]
            alike[host_key] = [one_row_each]  # no other host has this key, so the host stays alone
        else:
            host_fingerprint, rows = _rows_of_host(sharing, script)
            alike.setdefault(host_fingerprint, []).append(rows)
    return alike


def _events_of_representative(
    representative: Machine, members: Sequence[Member], script: Script
) -> tuple[ScriptEvent, ...]:
    events_by_member = (script.get(member.machine.key, ()) for member in members)
    earliest = min(events_by_member, key=lambda events: [event.at for event in events])
    return tuple(attrs.evolve(event, target=(*event.target[:2], representative.name)) for event in earliest)


def _host_key(machine: Machine, host: str) -> Hashable:
    """Return a key that is equal for machines that share `host`. A machine without a host gets its own."""
    if not host:
        return machine.key
    namespace, _ = machine.host_key
    return namespace, host


def _rows_of_host(sharing: Sequence[Machine], script: Script) -> tuple[Hashable, _Rows]:
    """Return a fingerprint of the whole host, and its rows.

    Of machines with equal fingerprints, the first one gets the host, so it has a row of its own. The other
    ones wait for the host, and share a second row.
    """
    rows: dict[Hashable, list[Machine]] = {}
    for machine in sharing:
        events = script.get(machine.key, ())
        event_times = _compared_event_times(events, has_host_alone=len(sharing) == 1)
        detection = detection_key(machine.view, events, shares_host=len(sharing) > 1)
        fingerprint = (fingerprint_of(machine, events), detection, event_times)
        waits_for_host = (fingerprint, False) in rows
        rows.setdefault((fingerprint, waits_for_host), []).append(machine)
    host_fingerprint = tuple(rows.keys())
    return host_fingerprint, list(rows.values())


def _compared_event_times(events: Sequence[ScriptEvent], *, has_host_alone: bool) -> tuple[datetime, ...]:
    """Return the times of a machine's scripted events that must be equal for all machines of a group."""
    if has_host_alone and is_one_reclaim(events):
        return ()  # `reclaim_times.py` derives the histories for different times of a single reclaim
    return tuple([event.at for event in events])


def _representatives(hosts: Sequence[_Rows], index: int) -> Iterator[tuple[Machine, tuple[Member, ...]]]:
    """Yield each machine to simulate for these alike hosts, with the members that it stands for.

    `index` numbers this set of hosts, so that other sets have other placeholders for name and host.
    """
    first_host = hosts[0]
    has_no_alike_machines = len(hosts) == 1 and all(len(row) == 1 for row in first_host)
    if has_no_alike_machines:
        for (machine,) in first_host:
            yield machine, (Member(machine=machine),)
        return
    # If machines want one host at once, the machine whose name sorts first gets it. The padded position
    # makes the placeholders sort as the real names do.
    name_placeholders = [f"{{NAME#{index}.{position:06}}}" for position in range(len(first_host))]
    host_placeholder = f"{{HOST#{index}}}"
    values_by_host = [_words_of_host(rows, name_placeholders, host_placeholder) for rows in hosts]
    for position, name_placeholder in enumerate(name_placeholders):
        members = [
            _as_member(machine, {**values, name_placeholder: machine.name})
            for rows, values in zip(hosts, values_by_host, strict=True)
            for machine in rows[position]
        ]
        yield with_placeholders(members[0].machine, name_placeholder, host_placeholder), tuple(members)


def _words_of_host(rows: _Rows, name_placeholders: Sequence[str], host_placeholder: str) -> dict[str, str]:
    """Return what the placeholders stand for on one host: the first name of each row, and the host."""
    first_machines = [row[0] for row in rows]
    words = dict(zip(name_placeholders, (machine.name for machine in first_machines), strict=True))
    words[host_placeholder] = first_machines[0].view.host
    return words


def with_placeholders(machine: Machine, name: str, host: str) -> Machine:
    """Return the machine with the placeholders `name` and `host`, and with those for Node and message."""
    view = machine.view
    anonymous = attrs.evolve(
        view,
        metadata=attrs.evolve(view.metadata, name=name, uid=f"uid-{name}"),
        intent=attrs.evolve(view.intent, node_name=NODE_PLACEHOLDER if view.intent.node_name else ""),
        status=attrs.evolve(_anonymous_status(view, name), message=MESSAGE_PLACEHOLDER),
        host=host if view.host else "",
    )
    return attrs.evolve(machine, view=anonymous)


def _as_member(machine: Machine, words: Mapping[str, str]) -> Member:
    """Return the member. Its message gets placeholders for its `words`, so that messages can be compared."""
    status = machine.view.status
    node = machine.view.host_node_name
    if node and _SAFE_WORD.fullmatch(node):
        words = {NODE_PLACEHOLDER: node, **words}
    placeholders = {word: placeholder for placeholder, word in words.items() if word}
    message = " ".join([placeholders.get(word, word) for word in (status.message or "").split(" ")])
    return Member(machine=machine, placeholder_values=words, message=message, reason=reason_of(status))


def needs_own_simulation(view: MachineView, events: Sequence[ScriptEvent]) -> bool:
    """Return whether the machine's phases may depend on more than `fingerprint_of` compares."""
    status = view.status
    return bool(
        view.spec is None
        or not FIELDS_THAT_ALLOW_GROUPING.covers(view.spec)
        or not all(FIELDS_THAT_ALLOW_GROUPING.covers_edit(it.spec) for it in events)
        or view.metadata.deleting
        or is_finishing_loan(view)  # depends on `lastNode`, which a group's status lacks
        or (status.reclaim and status.reclaim.state)  # a reclaim or its hold
        or (status.provisioning and status.provisioning.not_before)  # a failed Machine awaits replacement
        or (status.spot_schedule and status.spot_schedule.ignored_answer is not None)  # a provider that flaps
        or blocks_creation(status.spec_check)  # a dry run has found unknown fields
        or not _SAFE_WORD.fullmatch(view.host)
    )


def fingerprint_of(machine: Machine, events: Sequence[ScriptEvent]) -> Hashable:
    """Return all that a machine's phases depend on, except its name, `detection_key` and events' times."""
    view = machine.view
    meta = machine.view.metadata
    annotations = frozenset(
        (key, value) for key, value in meta.annotations.items() if may_affect_decisions(key)
    )
    # `status.reclaim` matters only with scripted events: past reclaims lengthen the hold after a new one.
    reclaims_and_events = (
        view.status.reclaim,
        *[(_COMPARED_EVENT_FIELDS(event), repr(event.spec)) for event in events],
    )
    return (
        (meta.namespace, meta.finalizers, annotations, machine.cluster, bool(view.host), view.harm),
        (
            _DECIDING_FIELDS(view.spec),
            (view.intent.kill_switch, view.intent.enabled),  # a program may have evolved only these
            _anonymous_status(view, name="", reclaim=None),
            reclaims_and_events if events else None,
        ),
    )


def _anonymous_status(view: MachineView, name: str, **changes: Any) -> ScheduledMachineStatus:
    """Return the status without all that is individual, so that statuses can be compared."""
    status = view.status
    if status.phase is None:
        return status
    changes |= dict.fromkeys(_STATUS_FIELDS_OF_THE_PAST)
    for field in _REFERENCES:
        if reference := getattr(status, field):
            # The field's name serves as a uid that is the same for all machines.
            changes[field] = attrs.evolve(reference, name=name, uid=field)
    if provider := status.spot_schedule:
        # Round to the minute: each machine has seen the same change of its provider at another microsecond.
        times = tuple(at.replace(second=0, microsecond=0) for at in provider.changed_at or ())
        changes["spot_schedule"] = attrs.evolve(provider, last_transition_time=None, changed_at=times or None)
    if status.provisioning is not None:
        changes["provisioning"] = attrs.evolve(status.provisioning, started_at=None)
    if status.shutdown is not None:
        # A simulated Node has no pods, so no drain comes near its deadline.
        changes["shutdown"] = attrs.evolve(status.shutdown, **_CLEARED_DRAIN_FIELDS)
    # A Node that is about to open waits for its agent only for some time after `lentSince`.
    may_be_opening = status.phase != Phase.ACTIVE.value and status.shutdown is None
    if status.lent_since is not None and not may_be_opening:
        changes["lent_since"] = _LONG_AGO
    return attrs.evolve(status, conditions=lasting_conditions(view), message=None, **changes)
