"""The two changes by which a command keeps a host out: the kill switch, and the override.

If the apply of a manifest undoes one of them, the other may still last.
"""

from collections.abc import Mapping
from typing import Any

from fivespot.cli.shared.fleets.rules.appliers import FieldChange, annotation_change, tools_that_would_undo
from fivespot.core.decision.want.override import Override
from fivespot.core.names import KILL_SWITCH_FIELD_MANAGER, OVERRIDE, OVERRIDE_FIELD_MANAGER


def kill_switch_change(*, on: bool) -> FieldChange:
    """Return the change that turns the kill switch on or off."""
    return FieldChange(("spec", "killSwitch"), on, KILL_SWITCH_FIELD_MANAGER)


def override_change(override: Override | None) -> FieldChange:
    """Return the change that sets the override. None removes it."""
    return annotation_change(OVERRIDE, str(override) if override else None, OVERRIDE_FIELD_MANAGER)


def lasting_keep_out_advice(machine: Mapping[str, Any], name: str) -> str:
    """Return advice on how to keep the host out in a way that applying its manifest does not undo.

    The advice names `5spot override`, else `5spot kill-switch`. It is empty if an apply would undo both.
    `name` is the machine's name as the command should show it.

    The advice follows a warning that asks the user to edit the manifest. "Until then" refers to that edit.
    """
    ways = {
        f"`5spot override {name} off` keeps the host out": override_change(Override(active=False)),
        f"`5spot kill-switch {name}` keeps the host out, without a drain": kill_switch_change(on=True),
    }
    for advice, change in ways.items():
        if not tools_that_would_undo(machine, change):
            return f"Until then, {advice}"
    return ""
