"""Machines of one namespace that have the same host take turns, and share a kill switch (ADR/0042).

A machine reserves its host before it begins a join, so only one of them uses the host at a time. The kill
switch of one keeps all of them out (`with_kill_switch_of_host`).
"""

from bisect import insort
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence

import attrs

from fivespot.core.api.machine_status import Decider
from fivespot.core.decision import messages
from fivespot.core.decision.lending import is_lent, is_let_go
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.reclaim.hold_copy import has_hold_copy


def why_host_is_in_use(machine: MachineView, host: str, *, created: bool) -> str:
    """Return why this machine keeps other machines off its host, as a message; empty if the host is free.

    `created` says that the machine's CAPI Machine exists or is being created. Status records that only later.

    A machine that has only its bootstrap and infrastructure objects does not use the host, because they
    change nothing on it. Otherwise two machines at that stage would block each other.
    """
    name = machine.metadata.name
    status = machine.status
    is_finalized = is_let_go(machine)
    if is_finalized and not created:
        return ""
    # An annotation has a copy of the hold, which counts even if a restore has dropped the status.
    is_reclaimed = has_hold_copy(machine) or (status.reclaim is not None and status.reclaim.state is not None)
    if is_reclaimed:
        return messages.host_reclaimed(host, name)
    awaits_return = status.return_deadline is not None
    has_host = created or is_lent(status) or awaits_return
    return messages.host_in_use(host, name) if has_host else ""


def shares_host(one: MachineView, other: MachineView) -> bool:
    """Whether two machines name one host."""
    return bool(one.host) and (one.metadata.namespace, one.host) == (other.metadata.namespace, other.host)


def killed_by(machine: MachineView, known: Iterable[MachineView] = ()) -> str:
    """Return `Observation.host_killed_by` for a command, which has read the machines in `known`.

    If no other machine in `known` has this host, the status of `machine` decides, and the result is a
    placeholder instead of a name.
    """
    name = machine.metadata.name
    others = [other for other in known if shares_host(machine, other) and other.metadata.name != name]
    if others:
        return next((other.metadata.name for other in others if other.intent.kill_switch), "")
    status = machine.status
    status_is_current = status.observed_generation == machine.metadata.generation
    status_says_killed = status_is_current and status.decided_by == Decider.KILL_SWITCH.value
    is_killed_by_other = status_says_killed and not machine.intent.kill_switch
    # The placeholder sends the user to the condition HostUnique, which reports a shared host.
    return "(see HostUnique)" if is_killed_by_other else ""


class Sharing[T: Hashable]:
    """A two-way index of keys and values, to find keys that share a value, such as machines with one host."""

    def __init__(self) -> None:
        self._value_by_key: dict[str, T] = {}
        self._keys_by_value: dict[T, list[str]] = {}

    def get(self, key: str) -> T | None:
        """Return the value of a key; None if it has none."""
        return self._value_by_key.get(key)

    def put(self, key: str, value: T | None) -> tuple[str, ...]:
        """Set the value of a key, such as the host of a machine; None removes it.

        Return the keys that the caller has to requeue: those for which `self.other(key)`, which names another
        key with the same value, may now have a different result. That result depends only on the first two
        keys of a value, in sorted order.
        """
        old_value = self._value_by_key.pop(key, None)
        if value is not None:
            self._value_by_key[key] = value
        if old_value == value:
            return ()
        affected: list[str] = []
        if old_value is not None:
            affected += self._remove_key(key, old_value)
        if value is not None:
            affected += self._add_key(key, value)
        return tuple(affected)

    def _remove_key(self, key: str, value: T) -> Sequence[str]:
        """Remove a key from those of a value. Return the remaining keys if it was one of the first two."""
        keys = self._keys_by_value[value]
        was_among_first_two = key in keys[:2]
        keys.remove(key)
        if not keys:
            del self._keys_by_value[value]
        return keys if was_among_first_two else ()

    def _add_key(self, key: str, value: T) -> Sequence[str]:
        """Add a key to those of a value. Return all these keys if it is now one of the first two."""
        keys = self._keys_by_value.setdefault(value, [])
        insort(keys, key)
        return keys if key in keys[:2] else ()

    def keys_with(self, value: T | None) -> Sequence[str]:
        """Return the keys with this value, sorted."""
        return self._keys_by_value.get(value, ()) if value is not None else ()

    def other(self, key: str) -> str:
        """Return the first other key with the same value; empty if there is none."""
        return next(self.others(key), "")

    def others(self, key: str) -> Iterator[str]:
        """Yield the other keys with the same value, sorted."""
        value = self._value_by_key.get(key)
        if value is not None:
            yield from (other for other in self._keys_by_value[value] if other != key)


class Hosts:
    """Tracks which machine uses which host. No method awaits, so two workers cannot both reserve a host.

    Args:
        views: the machines by their keys.
        exists: returns whether the cache has the CAPI Machine of a machine.
        enqueue: requeues machines.
        installed: returns the host in a machine's infrastructure object; empty without one.
    """

    def __init__(
        self,
        views: Mapping[str, MachineView],
        exists: Callable[[MachineView], bool],
        enqueue: Callable[[Iterable[str]], None],
        installed: Callable[[MachineView], str] = lambda _: "",
    ) -> None:
        self._views = views
        self._has_capi_machine = exists
        self._enqueue = enqueue
        self._installed_host_of = installed
        # Both map a machine's key to (namespace, host). The second has only machines whose kill switch is on.
        self._host_index: Sharing[tuple[str, str]] = Sharing()
        self._killed_host_index: Sharing[tuple[str, str]] = Sharing()
        self._creating: set[str] = set()  # the keys of the machines that have reserved their host
        # For each machine that has a host: the machines that wait for it, and the message that each got.
        self._waiting: dict[str, dict[str, str]] = {}

    def changed(self, key: str) -> None:
        """Update the indexes after a machine was added, changed or deleted. Requeue the affected machines."""
        # While the machine uses its host, keep the indexed host, even if the address in the spec is edited.
        if not self._why_host_is_taken(key):
            self._index_host(key)
        self._prefer_installed_host(key)
        if key not in self._views:
            self._creating.discard(key)
        self._index_kill_switch(key)
        self._requeue_waiting(key)

    def other_with_same_host(self, key: str) -> str:
        """Return the key of another machine with the same host; empty if there is none."""
        return self._host_index.other(key)

    def keys_with(self, namespace: str, host: str) -> Sequence[str]:
        """Return the keys of the machines with this host."""
        return self._host_index.keys_with((namespace, host))

    def other_with_kill_switch(self, key: str) -> MachineView | None:
        """Return another machine with the same host whose kill switch is on."""
        killed_keys = self._killed_host_index.keys_with(self._host_index.get(key))
        return next((self._views.get(other) for other in killed_keys if other != key), None)

    def with_kill_switch(self, view: MachineView) -> MachineView:
        """Return the view with its kill switch on if another machine with the same host has it on.

        The queue needs this before the decision, to estimate how urgent the machine is.
        """
        if self.other_with_kill_switch(view.metadata.key) is None:
            return view
        return attrs.evolve(view, intent=attrs.evolve(view.intent, kill_switch=True))

    def claim(self, key: str) -> str:
        """Reserve the machine's host before a create. Return why the host is taken; empty on success.

        If the host is taken, this machine is requeued when that changes.
        """
        self._index_host(key)
        for other in self._host_index.others(key):
            if why_taken := self._why_host_is_taken(other):
                self._waiting.setdefault(other, {})[key] = why_taken
                self.release(key)
                return why_taken
        self._creating.add(key)
        return ""

    def release(self, key: str) -> None:
        """End a machine's reservation of its host, as it creates nothing now, and requeue machines that wait.

        The host still counts as taken while the machine's CAPI Machine exists.
        """
        self._creating.discard(key)
        self._requeue_waiting(key)

    def _index_host(self, key: str) -> None:
        view = self._views.get(key)
        host = None
        if view is not None and view.host and not is_let_go(view):
            host = (view.metadata.namespace, view.host)
        self._enqueue(self._host_index.put(key, host))

    def _prefer_installed_host(self, key: str) -> None:
        """While a machine has a CAPI Machine, index it by the host that its infrastructure object names.

        The spec may have been edited during the loan. After a restart of the controller, which loses the
        index, only the infrastructure object still names the host that is in use.
        """
        view = self._views.get(key)
        if view is not None and self._has_capi_machine(view):
            installed_host = self._installed_host_of(view)
            if installed_host:
                self._enqueue(self._host_index.put(key, (view.metadata.namespace, installed_host)))

    def _index_kill_switch(self, key: str) -> None:
        view = self._views.get(key)
        old_killed_host = self._killed_host_index.get(key)
        killed_host = self._host_index.get(key) if view is not None and view.intent.kill_switch else None
        if killed_host != old_killed_host:
            self._killed_host_index.put(key, killed_host)
            affected = (
                *self._host_index.keys_with(old_killed_host),
                *self._host_index.keys_with(killed_host),
            )
            self._enqueue([other for other in affected if other != key])

    def _why_host_is_taken(self, key: str) -> str:
        view = self._views.get(key)
        namespace_and_host = self._host_index.get(key)
        if view is None or namespace_and_host is None:
            return ""
        _, host = namespace_and_host
        return why_host_is_in_use(view, host, created=key in self._creating or self._has_capi_machine(view))

    def _requeue_waiting(self, key: str) -> None:
        if key not in self._waiting:
            return
        reasons_given = set(self._waiting[key].values())
        if reasons_given != {self._why_host_is_taken(key)}:
            self._enqueue(self._waiting.pop(key))
