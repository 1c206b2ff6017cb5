"""The override: an annotation that keeps a machine in (`on`) or out (`off`), whatever its provider says.

It may have an end: `on until 2026-03-02T18:00:00Z`. `target.py` lists what has precedence over it.
An invalid value is ignored, unless it begins with `off`: its author wants the host out, for an unknown time.
"""

from collections.abc import Mapping
from datetime import datetime
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import ScheduledMachineStatus
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import OVERRIDE
from fivespot.core.times.instant import format_instant, parse_instant

FIELD: Final = f'metadata.annotations["{OVERRIDE}"]'
_STATES: Final = {"on": True, "off": False}
_UNTIL: Final = " until "


@attrs.frozen(kw_only=True)
class Override:
    """An override: `active` says whether the machine is wanted.

    The override has ended at `until`. If that is None, it ends when the annotation is removed.
    """

    active: bool
    until: datetime | None = None

    def applies(self, now: datetime) -> bool:
        """Whether the override has not ended yet."""
        return self.until is None or now < self.until

    def __str__(self) -> str:
        """Return the value of the annotation."""
        state = "on" if self.active else "off"
        return state if self.until is None else f"{state}{_UNTIL}{format_instant(self.until)}"


def override_of(annotations: Mapping[str, str]) -> Override | InvalidSpec | None:
    """Return the override in a machine's annotations, or why its value is invalid; None without one."""
    text = annotations.get(OVERRIDE)
    if text is None:
        return None
    state, has_end, end = text.partition(_UNTIL)
    try:
        return Override(active=_STATES[state], until=parse_instant(end) if has_end else None)
    except KeyError, ValueError:
        if _begins_with_off(text):
            remedy = 'it counts as "off"; for an end, write it as in "off until 2026-03-02T18:00:00Z"'
            return InvalidSpec(FIELD, text, remedy)
        # Without quotes, YAML reads `on` and `off` as booleans.
        remedy = 'write "on", "off", or either with an end: "on until 2026-03-02T18:00:00Z"'
        return InvalidSpec(FIELD, text, remedy)


def _begins_with_off(text: str) -> bool:
    return text.lstrip(" \t\n\"'").lower().startswith("off")


def is_mistyped_off(invalid: InvalidSpec) -> bool:
    """Whether an invalid override counts as an `off` without an end."""
    return _begins_with_off(invalid.value)


def reason_of_invalid(invalid: InvalidSpec) -> str:
    """Return the reason under which the status and `lint` report an invalid override."""
    return reasons.OVERRIDE_MISTYPED if is_mistyped_off(invalid) else reasons.OVERRIDE_IGNORED


def in_force(override: Override | InvalidSpec | None, now: datetime) -> Override | None:
    """Return the override that applies now; None if it is ignored or has ended."""
    if isinstance(override, InvalidSpec):
        return Override(active=False) if is_mistyped_off(override) else None
    return override if override is not None and override.applies(now) else None


def offer_changes_at(status: ScheduledMachineStatus, override_on: Override | None) -> datetime | None:
    """Return when the schedule or an override `on` next starts or ends the host's offer; None if unknown."""
    if override_on is None:
        return status.next_cleanup if status.in_schedule else status.next_activation
    if (until := override_on.until) is None:
        return None
    if status.in_schedule:
        # The offer lasts until both the window and the override have ended.
        return None if status.next_cleanup is None else max(status.next_cleanup, until)
    # If the next window opens before the override ends, the offer may last until the unknown end of that
    # window.
    ends_before_next_window = status.next_activation is None or until < status.next_activation
    return until if ends_before_next_window else None
