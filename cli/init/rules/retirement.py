"""Name the stored machines of commented-out rows. An apply deletes nothing, so their hosts stay lent."""

import shlex
from collections.abc import Iterable, Sequence

from fivespot.cli.init.rules.existing import MAX_NAMES_PER_NOTE, Manifest, host_of
from fivespot.cli.init.rules.report import note
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.remarks import grouped
from fivespot.core.library.switches import SWITCHES
from fivespot.core.texts.phrases import join_first_names, warning


def machines_left_behind(
    stored: Iterable[Manifest], commented: Iterable[Manifest], printed: Iterable[Manifest], default: str
) -> list[Manifest]:
    """Return the `stored` machines that belong to a `commented` row and to no `printed` one.

    Machines that are being deleted are omitted. `default` is the namespace of manifests without one.
    """
    of_comments = {key for machine in commented for key in _identities(machine, default)}
    of_rows = {key for machine in printed for key in _identities(machine, default)}
    return [
        machine
        for machine in stored
        if (keys := _identities(machine, default)) & of_comments
        and not keys & of_rows
        and not machine["metadata"].get("deletionTimestamp")
    ]


def _identities(machine: Manifest, default: str) -> set[tuple[str, ...]]:
    """Return the keys of which a machine shares at least one with the manifest of its row."""
    host = host_of(machine)
    if value_at(machine, "spec", "node"):
        # The row names the Node, not the machine. Another cluster may have a Node of the same name.
        return {("node", value_at(machine, "spec", "kubeconfigSecretRef", "name") or "", host)}
    name = ("name", machine["metadata"].get("namespace", default), machine["metadata"]["name"])
    return {name, ("address", host)} if host else {name}


def retirement_notes(machines: Iterable[Manifest], kubectl_flags: Sequence[str]) -> list[str]:
    """Return how to delete these stored machines; as a warning, unless they are switched off.

    `kubectl_flags` name the cluster of the machines.
    """
    notes = []
    groups = grouped(machines, lambda machine: (machine["metadata"]["namespace"], _is_switched_off(machine)))
    for (namespace, is_switched_off), members in groups.items():
        names = sorted(machine["metadata"]["name"] for machine in members)
        verb, stay, them = ("are", "stay", "them") if len(names) > 1 else ("is", "stays", "it")
        state = "stored, although switched off" if is_switched_off else "lent"
        command = shlex.join(["kubectl", "delete", "sm", *names, "-n", namespace, *kubectl_flags])
        text = (
            f"{join_first_names(names, MAX_NAMES_PER_NOTE)} {verb} commented out, but {stay} {state}; "
            f"to retire {them}, run: {command}"
        )
        notes.append(note(text) if is_switched_off else warning(text))
    return notes


def _is_switched_off(machine: Manifest) -> bool:
    return any(value_at(machine, "spec", field) not in (None, usual) for field, usual in SWITCHES.items())
