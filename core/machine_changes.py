"""What the commands `override`, `reclaim request` and `uninstall` change on a machine.

For `uninstall`, a machine is the stored object: one that cannot be decoded must be deleted, too.
"""

from collections.abc import Mapping
from datetime import datetime
from typing import Any, Literal

from fivespot.core.api import reasons
from fivespot.core.api.codec import encode
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.reading.fields import condition_in, part, text_of
from fivespot.core.decision.reclaim.manual import reclaimed
from fivespot.core.decision.status import messages
from fivespot.core.decision.want.override import Override, override_of
from fivespot.core.names import FINALIZER, ORPHAN, OVERRIDE


def override_patch(
    machine: MachineView, override: Override | None, schedule: ScheduleReference | None
) -> tuple[dict[str, Any], bool]:
    """Return the merge patch that sets or removes the override, and whether it changes the machine.

    It also sets `schedule`, to undo an override of the first release: between two patches, the machine could
    join or leave.
    """
    value = str(override) if override else None
    patch: dict[str, Any] = {"metadata": {"annotations": {OVERRIDE: value}}}
    if schedule is not None:
        patch["spec"] = {"schedule": encode(schedule)}
    return patch, schedule is not None or machine.metadata.annotations.get(OVERRIDE) != value


def current_override(machine: MachineView, now: datetime) -> Override | None:
    """Return the override that is in effect; None if there is none, or it is invalid or has ended."""
    found = override_of(machine.metadata.annotations)
    return found if isinstance(found, Override) and found.applies(now) else None


def shortens_off(old: Override, new: Override | None) -> bool:
    """Whether both are `off`, and the new one ends earlier."""
    if new is None or new.until is None or old.active or new.active:
        return False
    return old.applies(new.until)


def needs_request(machine: MachineView) -> bool:
    """Whether a machine is in its cluster or joins it, and no reclaim removes it yet."""
    return reclaimed(machine) is None and bool(machine.status.node_ref or is_lent(machine.status))


def propagation(machine: Mapping[str, Any]) -> Literal["Background", "Orphan"]:
    """Return the policy of the deletion. It replaces an earlier one, and a leaving machine must not stay."""
    meta = machine["metadata"]
    leaving = meta.get("deletionTimestamp") and ORPHAN not in meta.get("finalizers", ())
    return "Background" if leaving else "Orphan"


def finalizer_patch(machine: Mapping[str, Any]) -> dict[str, Any] | None:
    """Return the merge patch that removes our finalizer; None if the machine does not have it."""
    meta = machine["metadata"]
    if FINALIZER not in (meta.get("finalizers") or ()):
        return None
    # Kubernetes' own finalizer stays until no dependent names the object as its owner.
    kept = [entry for entry in meta["finalizers"] if entry != FINALIZER]
    return {"metadata": {"resourceVersion": meta["resourceVersion"], "finalizers": kept}}


def reset_warning(machine: Mapping[str, Any]) -> str:
    """Return why the host may keep its kubelet; empty if there is no sign of that.

    Without its ScheduledMachine, no next join resets the host, and no condition reports a missed reset.
    """
    spec, status = part(machine, "spec"), part(machine, "status")
    kind = text_of(part(spec, "bootstrapSpec"), "kind")
    reset, ready = (condition_in(status, each) for each in (reasons.HOST_RESET, reasons.READY))
    if reset.get("status") == "False":
        return messages.reset_missed(text_of(reset, "message") or "the host has missed its reset", kind)
    if not status.get("machineRef"):
        return ""
    if ready.get("reason") == reasons.NODE_NOT_READY:
        return messages.reset_at_risk("its Node is not Ready", kind)
    leaves = machine["metadata"].get("deletionTimestamp") or spec.get("killSwitch") or status.get("shutdown")
    return messages.reset_at_risk("its removal has not finished", kind) if leaves else ""


def what_stays(machine: Mapping[str, Any]) -> str:
    """Return which objects of a machine stay when its ScheduledMachine is deleted."""
    status = machine.get("status") or {}
    capi, node = status.get("machineRef"), status.get("nodeRef")
    if machine["metadata"].get("deletionTimestamp"):
        return "nothing, unless its earlier deletion had --cascade=orphan"
    if not capi:
        return "nothing: it is not in a cluster"
    return f"Machine {capi['name']}" + (f" with Node {node['name']}" if node else "")
