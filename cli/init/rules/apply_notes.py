"""Name the stored objects that an apply of the output changes or duplicates. `5spot diff` has the details."""

from collections.abc import Iterator, Sequence

from fivespot.cli.init.rules.existing import (
    MAX_NAMES_PER_NOTE,
    Manifest,
    Stored,
    differing_fields,
    host_of,
    spec_after_apply,
)
from fivespot.cli.init.rules.switch_off import is_disabled_by_hand
from fivespot.core.kubernetes.bodies import name_of
from fivespot.core.names import MACHINE_KIND
from fivespot.core.public.remarks import Remark, note, warning
from fivespot.core.texts.phrases import join_first_names


def apply_notes(providers: Sequence[Manifest], lent: Sequence[Manifest], stored: Stored) -> Iterator[Remark]:
    """Yield the remarks on an apply of the schedules, and of the machines that are to be lent."""
    pairs = [(new, old) for new in (*providers, *lent) if (old := stored.same_as(new))]
    # An apply keeps the fields that a patch has set, such as a kill switch.
    applied = [({**new, "spec": spec_after_apply(new, old)}, old) for new, old in pairs]
    if changed := [old for new, old in applied if differing_fields(new, old)]:
        text = f"the output differs from the cluster in {_names(changed)}"
        yield note("OutputDiffers", "", text, "`5spot diff FILE` shows what an apply changes")
    if deleted := [old for _, old in pairs if old["metadata"].get("deletionTimestamp")]:
        text = f"the cluster is deleting {_names(deleted)}"
        yield warning("BeingDeleted", "", text, "apply again after that")
    if disabled := [old for _, old in pairs if old["kind"] == MACHINE_KIND and is_disabled_by_hand(old)]:
        text = f"an apply keeps the `enabled: false` that a person has set on {_names(disabled)}"
        yield note("DisabledByHand", "", text)
    hosts = {*map(host_of, lent)}
    printed = {*map(name_of, lent)}
    if rivals := [it for it in stored.machines if host_of(it) in hosts and name_of(it) not in printed]:
        text = f"these machines lend hosts of the output, so an apply adds a second one: {_names(rivals)}"
        yield warning("ApplyAddsSecondMachine", "", text)
    if not stored.knows_all_namespaces:
        text = "it is unknown whether another namespace lends these hosts: you may not list its machines"
        yield warning("NamespacesUnlisted", "", text)


def _names(objects: Sequence[Manifest]) -> str:
    return join_first_names({*map(name_of, objects)}, MAX_NAMES_PER_NOTE)
