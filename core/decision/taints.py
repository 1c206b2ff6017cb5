"""Add, change and remove our taints on a Node, and keep the taints of others.

Key and effect identify a taint. The Node's annotation `applied-taints` lists those that are ours. It is written in the same patch as
the taints, so that the two agree even after a crash.
"""

import functools
import json
from collections.abc import Mapping, Sequence
from typing import Any

import attrs

from fivespot.core.api.codec import decode, encode
from fivespot.core.api.scheduled_machine import NodeTaint, Taint
from fivespot.core.decision.observation import FoundTaint
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import APPLIED_TAINTS


@attrs.frozen(kw_only=True)
class TaintPlan:
    """The Node's new taints, which of them are ours, and those that we must not change although the spec wants them.

    `changed` says whether anything has to be written.
    """

    taints: tuple[FoundTaint, ...]
    applied: tuple[Taint, ...]
    conflicts: tuple[FoundTaint, ...]
    changed: bool


def plan_taints(
    wanted: Sequence[NodeTaint], found: Sequence[FoundTaint], applied: Sequence[Taint]
) -> TaintPlan:
    """Merge the wanted taints into those that the Node has.

    * Missing: add it.
    * Ours, with another value: update it.
    * Same key and effect, but not ours, or changed by others: keep it, report a conflict, and apply the rest.
    * Ours, unchanged and no longer wanted: remove it.
    """
    if _as_wanted(wanted, found, applied):
        return TaintPlan(taints=tuple(found), applied=tuple(applied), conflicts=(), changed=False)
    mine = {(taint.key, taint.effect): taint.value or None for taint in applied}
    goal = {(taint.key, taint.effect.value): taint.value or None for taint in wanted}
    there = {(taint.key, taint.effect): taint.value or None for taint in found}
    kept: list[FoundTaint] = []
    conflicts: list[FoundTaint] = []
    for taint, (identity, value) in zip(found, there.items(), strict=True):
        ours = identity in mine and mine[identity] == value
        if not ours and identity in goal:
            conflicts.append(taint)
        if not ours or (identity in goal and goal[identity] == value):
            kept.append(taint)
    blocked = {(taint.key, taint.effect) for taint in conflicts}
    owned = {identity: value for identity, value in goal.items() if identity not in blocked}
    added = {
        identity: value
        for identity, value in owned.items()
        if identity not in there or there[identity] != value
    }
    return TaintPlan(
        taints=(
            *kept,
            *[FoundTaint(key=key, effect=effect, value=added[key, effect]) for key, effect in added],
        ),
        applied=tuple([Taint(key=key, effect=effect, value=owned[key, effect]) for key, effect in owned]),
        conflicts=tuple(conflicts),
        changed=bool(added) or len(kept) != len(found) or owned != mine,
    )


def _as_wanted(wanted: Sequence[NodeTaint], found: Sequence[FoundTaint], applied: Sequence[Taint]) -> bool:
    """Whether the Node has and records the wanted taints, in this order: a fast check for the usual case."""
    if len(wanted) != len(applied):
        return False
    for goal, mine in zip(wanted, applied, strict=True):
        value = goal.value or None
        if mine.key != goal.key or mine.effect != goal.effect.value or mine.value != value:
            return False
        for taint in found:
            if taint.key == mine.key and taint.effect == mine.effect:
                if taint.value != value:
                    return False
                break
        else:
            return False
    return True


def applied_taints(annotations: Mapping[str, str]) -> tuple[Taint, ...]:
    """Return the taints that a Node's annotations record as ours; none if the record is malformed."""
    text = annotations.get(APPLIED_TAINTS)
    return _recorded(text) if text is not None else ()


@functools.lru_cache(maxsize=1024)
def _recorded(text: str) -> tuple[Taint, ...]:
    try:
        return tuple([_taint(entry) for entry in json.loads(text)])
    except (ValueError, TypeError, KeyError, AttributeError, RecursionError, InvalidSpec):
        return ()


def _taint(entry: Any) -> Taint:
    """Read one entry of the record. Key and effect are required."""
    taint = decode(entry, Taint)
    if not taint.key or not taint.effect:
        message = "a taint has a key and an effect"
        raise ValueError(message)
    return attrs.evolve(taint, value=taint.value or None)


def taints_annotation(applied: Sequence[Taint]) -> str:
    """Return the value of the annotation that records our taints."""
    return json.dumps([encode(taint) for taint in applied], separators=(",", ":"))
