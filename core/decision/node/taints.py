"""Add, change and remove our taints on a Node, and keep the taints of others.

Key and effect identify a taint. The Node's annotation `applied-taints` lists those that are ours. It is
written in the same patch as the taints, so that the two agree even after a crash.
"""

import functools
import json
from collections.abc import Mapping, Sequence
from typing import Any

import attrs

from fivespot.core.api.codec import decode, encode
from fivespot.core.api.machine_spec import NodeTaint
from fivespot.core.api.machine_status import Taint
from fivespot.core.decision.observation import FoundTaint
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import APPLIED_TAINTS


@attrs.define(kw_only=True)
class TaintPlan:
    """The result of merging the wanted taints into those of a Node.

    `taints` is the Node's new list, `applied` has those that are ours, and `conflicts` the taints of others
    that conflict with the spec. `changed` says whether anything has to be written, and `wanted` how many
    taints the spec asks for.
    """

    taints: tuple[FoundTaint, ...]
    applied: tuple[Taint, ...]
    conflicts: tuple[FoundTaint, ...]
    changed: bool
    wanted: int = 0


def plan_taints(
    wanted: Sequence[NodeTaint], present: Sequence[FoundTaint], applied: Sequence[Taint]
) -> TaintPlan:
    """Return the plan that merges the `wanted` taints into the Node's taints (`present`).

    `applied` are the taints that we have set earlier. The rules for each taint:

    * Missing: add it.
    * Ours, with another value: update it.
    * As wanted, but set by another party, such as the kubelet: keep it, and do not record it as ours.
    * Same key and effect, but another value that is not ours: keep it, and report a conflict.
    * Ours, unchanged and no longer wanted: remove it.
    """
    # These three map a taint's identity (key and effect) to its value. The loop removes entries from
    # `ours_after` and `missing`.
    ours_before = {(taint.key, taint.effect): taint.value or None for taint in applied}
    ours_after = {(taint.key, taint.effect.value): taint.value or None for taint in wanted}
    missing = ours_after.copy()
    kept = []
    conflicts = []
    for taint in present:
        identity = (taint.key, taint.effect)
        value = taint.value or None
        is_ours = identity in ours_before and ours_before[identity] == value
        is_as_wanted = identity in ours_after and ours_after[identity] == value
        if is_ours and not is_as_wanted:
            continue  # Remove the taint. If it is wanted with a new value, it stays in `missing`.
        kept.append(taint)
        missing.pop(identity, None)
        is_wanted_but_foreign = identity in ours_after and not is_ours
        if is_wanted_but_foreign:
            del ours_after[identity]
            if not is_as_wanted:
                conflicts.append(taint)
    added = [FoundTaint(key=key, effect=effect, value=value) for (key, effect), value in missing.items()]
    return TaintPlan(
        taints=(*kept, *added),
        applied=tuple(
            [Taint(key=key, effect=effect, value=value) for (key, effect), value in ours_after.items()]
        ),
        conflicts=tuple(conflicts),
        changed=bool(added) or len(kept) != len(present) or ours_after != ours_before,
        wanted=len(wanted),
    )


def applied_taints(annotations: Mapping[str, str]) -> tuple[Taint, ...]:
    """Return the taints that a Node's annotations record as ours; none if the record is malformed."""
    text = annotations.get(APPLIED_TAINTS)
    return _parse_applied_taints(text) if text is not None else ()


def with_missing_values(
    recorded: Sequence[Taint],
    present: Sequence[FoundTaint],
    in_status: Sequence[Taint],
    in_spec: Sequence[NodeTaint],
) -> tuple[Taint, ...]:
    """Return the `recorded` taints with the values that finos/5-spot leaves out of its annotation.

    Its status has them. The migration from v1alpha1 drops the status, and then the spec has them. A value
    counts only if the Node has it, because our own record of a taint without a value looks the same.
    """
    values = {(taint.key, taint.effect.value): taint.value for taint in in_spec}
    values |= {(taint.key, taint.effect): taint.value for taint in in_status}
    confirmed = {
        (taint.key, taint.effect): taint.value
        for taint in present
        if taint.value and values.get((taint.key, taint.effect)) == taint.value
    }
    return tuple([attrs.evolve(it, value=it.value or confirmed.get((it.key, it.effect))) for it in recorded])


@functools.lru_cache(maxsize=1024)
def _parse_applied_taints(text: str) -> tuple[Taint, ...]:
    try:
        return tuple([_parse_taint(entry) for entry in json.loads(text)])
    except ValueError, TypeError, KeyError, AttributeError, RecursionError, InvalidSpec:
        return ()


def _parse_taint(entry: Any) -> Taint:
    taint = decode(entry, Taint)
    if not taint.key or not taint.effect:
        raise ValueError("a taint has a key and an effect")
    return attrs.evolve(taint, value=taint.value or None)


def taints_annotation(applied: Sequence[Taint]) -> str:
    """Return the value of the annotation that records our taints."""
    return json.dumps([encode(taint) for taint in applied], separators=(",", ":"))
