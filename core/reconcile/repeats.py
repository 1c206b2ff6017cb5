"""Slow down a write that another program undoes each time. The two would write hundreds of times a second.

A change counts as undone if we have to write the same value that we wrote last. So the writes of a loan that
begins and ends do not count. The counts are only in memory, so a new leader begins again at zero.
"""

import math
from collections.abc import Iterable, Mapping
from typing import Final

import attrs

from fivespot.core.decision.actions import minimal_patch
from fivespot.core.decision.node.patch import NodeWrite, patch_of
from fivespot.core.decision.observation import FoundTaint, NodeView
from fivespot.core.reconcile.outcome import StepFailed

MAX_IMMEDIATE_REPEATS: Final = 3
"""This many times in a row, an undone write is repeated at once."""
_LONGEST_DELAY: Final = 60.0
_LONGEST_URGENT_DELAY: Final = 1.0
_FORGET_AFTER: Final = 5 * _LONGEST_DELAY
"""Seconds after which a write does not count any more."""
_CALM_AFTER: Final = 20.0
"""Seconds for which a write must not be undone before we stop reporting the conflict."""
_KINDS: Final = ("taint", "cordon", "annotation", "label")
"""The most important first."""

type Key = tuple[str, str]
"""A part of a Node, by kind and name, such as `("label", "a")`."""
type Changes = Mapping[Key, str | None]
"""The new values of a Node. None removes one."""


@attrs.define
class Repeats:
    """How often in a row one write was undone, and when it was last made."""

    times: int = 0
    last_written_at: float = -math.inf

    def next_write_at(self, now: float, longest: float = _LONGEST_DELAY) -> float:
        """Return when to repeat an undone write. The delay doubles, up to `longest` seconds."""
        if self.times < MAX_IMMEDIATE_REPEATS:
            return now
        doublings = min(self.times - MAX_IMMEDIATE_REPEATS, 10)  # the limit prevents an overflow
        delay = min(2.0**doublings, longest)
        return max(now, self.last_written_at + delay)

    def wrote(self, now: float, *, undone: bool) -> None:
        """Record a successful write. `undone` says that it repeats our last one."""
        recent_times = self.times if now - self.last_written_at < _FORGET_AFTER else 0
        self.times = recent_times + 1 if undone else 0
        self.last_written_at = now


def changes_of(action: NodeWrite, node: NodeView) -> Changes:
    """Return the labels, annotations, taints and cordon that an action changes on a Node."""
    patch = patch_of(action)
    labels = minimal_patch(node.labels, patch.labels)
    annotations = minimal_patch(node.annotations, patch.annotations)
    changes = {("label", key): value for key, value in labels.items()}
    changes |= {("annotation", key): value for key, value in annotations.items()}
    if patch.cordoned is not None:
        changes["cordon", ""] = "true" if patch.cordoned else None
    if patch.taints is not None:
        old = _taint_values(node.taints)
        new = _taint_values(patch.taints)
        changes |= {("taint", key): new.get(key) for key in old | new if old.get(key) != new.get(key)}
    return changes


def _taint_values(taints: Iterable[FoundTaint]) -> dict[str, str]:
    """Return the value of each taint by `key:effect`, which identifies a taint on a Node."""
    return {f"{taint.key}:{taint.effect}": taint.value or "" for taint in taints}


@attrs.define
class NodeHistory:
    """The writes of one machine to the Node with this uid, to detect those that another program undoes.

    A reclaim or the kill switch makes a write `urgent`: it has its own count and its own report, and waits
    for at most a second.
    """

    uid: str
    _written: dict[Key, str | None] = attrs.field(init=False, factory=dict)
    _repeats: dict[tuple[Key, bool], Repeats] = attrs.field(init=False, factory=dict)
    _report: StepFailed | None = attrs.field(init=False, default=None)
    _report_is_urgent: bool = attrs.field(init=False, default=False)
    _report_until: float = attrs.field(init=False, default=-math.inf)

    def waits_until(self, action: NodeWrite, changes: Changes, now: float, *, urgent: bool) -> float | None:
        """Return until when to delay a write; None to write now. `changes` is what `action` changes."""
        keys = _most_important_keys(changes)
        longest_delay = _LONGEST_URGENT_DELAY if urgent else _LONGEST_DELAY
        if not keys or not all(self._is_undone(key, changes) for key in keys):
            return None
        repeats = [self._repeats.get((key, urgent), Repeats()) for key in keys]
        write_at = min(each.next_write_at(now, longest_delay) for each in repeats)
        if write_at <= now:
            return None
        self._report_delay(action, keys, now, write_at, urgent=urgent)
        return write_at

    def _report_delay(
        self, action: NodeWrite, keys: list[Key], now: float, write_at: float, *, urgent: bool
    ) -> None:
        is_already_reported = self.report(now, urgent=urgent) is not None
        if not is_already_reported:
            self._report = StepFailed(action, "Undone", _undone_message(keys), retry_after=write_at - now)
            self._report_is_urgent = urgent
            self._report_until = write_at
        # The report outlasts the delayed write, so that the status does not flap between two repeats.
        self._report_until = max(self._report_until, write_at + _CALM_AFTER)

    def wrote(self, changes: Changes, now: float, *, urgent: bool) -> None:
        """Record a successful write to the Node, and count each change that repeats our last one."""
        for key in changes:
            if self._is_undone(key, changes):
                self._repeats.setdefault((key, urgent), Repeats()).wrote(now, undone=True)
            else:
                self._repeats.pop((key, urgent), None)
        self._written |= changes

    def report(self, now: float, *, urgent: bool) -> tuple[StepFailed, float] | None:
        """Return the failure that says that another program undoes our writes, and its end; else None."""
        if self._report is None or now >= self._report_until or urgent is not self._report_is_urgent:
            return None
        return self._report, self._report_until

    def _is_undone(self, key: Key, changes: Changes) -> bool:
        return (key, changes[key]) in self._written.items()


def _most_important_keys(changes: Changes) -> list[Key]:
    # Only these keys decide whether a patch waits, so an undone label delays no taint and no cordon.
    top_kind = min((kind for kind, _ in changes), key=_KINDS.index, default=None)
    return sorted((kind, name) for kind, name in changes if kind == top_kind)


def _undone_message(undone: Iterable[Key]) -> str:
    what = ", ".join(f"the {kind} {name}".strip() for kind, name in undone)
    return (
        f"another program keeps undoing the change of {what}, so each repeat waits, for up to a minute; "
        "find that program in the audit log of the cluster, and make it leave this change alone"
    )
