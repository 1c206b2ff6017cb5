"""Tell the hosts at which people work from servers, by what their schedules close.

A host with `no owner` is a server, unless it follows a timetable: then students use it. A freeze does not say
when people work, so alone it would lend their hosts all day.
"""

import functools
from collections.abc import Callable, Iterable
from typing import NamedTuple

from fivespot.cli.init.rules.existing import Key, Manifest, Objects, key_of, references_of, schedule_of
from fivespot.cli.init.rules.generated import is_of_columns
from fivespot.core.api.codec import decode_valid
from fivespot.core.api.kinds import COMPOSITE, TIME_BASED
from fivespot.core.api.schedules import TimeBasedSpec
from fivespot.core.errors import InvalidSpec
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.fleet import DEFAULT_NAMESPACE
from fivespot.core.library.statements import grouped
from fivespot.core.schedule.closures import Closes, closures_of


class _Leaf(NamedTuple):
    """A schedule without members. `closes` is None if it is missing, invalid, or of another kind."""

    closes: Closes | None
    is_of_columns: bool


class Schedules:
    """The schedules of one namespace. It keeps its results, because many machines share a schedule."""

    def __init__(self, objects: Objects) -> None:
        """Take the objects of the namespace."""
        self._objects = objects
        self._leaves = functools.cache(self._find_leaves)
        self._leaf = functools.cache(self._read_leaf)

    def is_for_server(self, key: Key) -> bool:
        """Whether this is the schedule of a row with `no owner`, and has no timetable."""
        return self._says_no_owner(key) and not self.has_timetable([key])

    def has_timetable(self, keys: Iterable[Key]) -> bool:
        """Whether one of these schedules, or of their members, closes parts of days."""
        return any(it.closes is Closes.HOURS for key in keys for it in self._leaves(key))

    def has_hours(self, key: Key) -> bool:
        """Whether this schedule may close more than a freeze does."""
        return any(
            it.closes is not Closes.NOTHING and (it.closes is not Closes.SOME_DAYS or it.is_of_columns)
            for it in self._leaves(key)
        )

    def is_lone_freeze(self, key: Key) -> bool:
        """Whether this schedule has only freezes, although no row says that its host has no owner."""
        has_freeze = any(it.closes is Closes.SOME_DAYS for it in self._leaves(key))
        return has_freeze and not self.has_hours(key) and not self._says_no_owner(key)

    def _says_no_owner(self, key: Key) -> bool:
        return _Leaf(Closes.NOTHING, is_of_columns=True) in self._leaves(key)

    def _find_leaves(self, top: Key) -> frozenset[_Leaf]:
        seen = set()
        to_visit = [(top, False)]
        leaves = set()
        while to_visit:
            key, is_inverted = entry = to_visit.pop()
            if entry in seen:  # composites may form a cycle
                continue
            seen.add(entry)
            body = self._objects.get(key)
            if key[0] == COMPOSITE.name and body is not None:
                inverts = value_at(body, "spec", "not") is not None
                to_visit += ((member, is_inverted != inverts) for member in references_of(body))
            else:
                leaves.add(self._leaf(key, is_inverted=is_inverted))
        return frozenset(leaves)

    def _read_leaf(self, key: Key, *, is_inverted: bool) -> _Leaf:
        body = self._objects.get(key)
        if body is None or key[0] != TIME_BASED.name:
            return _Leaf(None, is_of_columns=False)
        try:
            closes = closures_of(decode_valid(body.get("spec"), TimeBasedSpec), is_inverted=is_inverted)
        except InvalidSpec:  # a cluster may have stored an invalid spec
            closes = None
        return _Leaf(closes, is_of_columns(body))


def owner_test(providers: Iterable[Manifest]) -> Callable[[Manifest], bool]:
    """Return a function that says of a machine whether it has an owner, as far as the `providers` show."""
    by_namespace = grouped(providers, _namespace_of)
    schedules = {name: Schedules({key_of(it): it for it in same}) for name, same in by_namespace.items()}
    unknown = Schedules({})
    return lambda it: not schedules.get(_namespace_of(it), unknown).is_for_server(schedule_of(it))


def _namespace_of(body: Manifest) -> str:
    return body["metadata"].get("namespace") or DEFAULT_NAMESPACE
