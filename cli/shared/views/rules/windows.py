"""How a recorded window went, and why its host was not lent."""

from enum import Enum
from typing import Final

from fivespot.core.api import reasons
from fivespot.core.api.machine_record import Period
from fivespot.core.library.history import MachineHistory, fault_reasons, is_lost, lost_in_a_row

_FULLY_LENT_SHARE: Final = 0.9
"""A window of which this share was lent needs no explanation: each join takes some time."""


_NEGLIGIBLE_FAULT_SHARE: Final = 0.01
"""So much of a window may go to faults without a remark: a host needs some time to wake."""


_IN_WORDS: Final = {
    reasons.NODE_NOT_READY: "asleep or off",
    reasons.AGENT_NOT_SEEN: "no agent",
    reasons.AGENT_SILENT: "its agent has stopped",
    reasons.DISK_PRESSURE: "a full disk",
    reasons.NETWORK_UNAVAILABLE: "no network for pods",
    reasons.NOT_READY_TAINT: "a program on it was not ready for pods",
    reasons.NO_CONSENT: "no consent",
    reasons.PROVISIONING_TIMED_OUT: "it did not join",
}
"""The usual faults, for readers who do not run the cluster."""


_CAUSES: Final = {
    "owner": "its owner",
    "administrator": "an administrator",
    "joining": "joining",
    "unknown": "unknown: no controller saw it",
}
"""The other causes of time that was not lent, by their fields in `Period`."""


class WindowOutcome(Enum):
    """One window at a glance. The value is for a legend."""

    LENT = "lent"
    PARTLY_LENT = "partly lent"
    NOT_LENT = "not lent"
    LOST = "lost to a fault"
    UNKNOWN = "unknown"


def result_of(window: Period) -> WindowOutcome:
    """Classify a window by how most of its time was used, such as lent or lost to a fault."""
    if is_lost(window):
        return WindowOutcome.LOST
    is_mostly_unknown = 2 * window.unknown > window.offered
    if window.unwatched or is_mostly_unknown:
        return WindowOutcome.UNKNOWN
    if window.lent >= _FULLY_LENT_SHARE * window.offered:
        return WindowOutcome.LENT
    return WindowOutcome.PARTLY_LENT if window.lent else WindowOutcome.NOT_LENT


def fault_in_words(reason: str) -> str:
    """Return a common fault in plain words, as in `asleep or off (NodeNotReady)`; else only its reason."""
    return f"{_IN_WORDS[reason]} ({reason})" if reason in _IN_WORDS else reason


def causes_of(period: Period) -> list[str]:
    """Return why a period was not lent: each fault, and then each other cause that is not negligible."""
    if result_of(period) is WindowOutcome.LENT and period.fault <= _NEGLIGIBLE_FAULT_SHARE * period.offered:
        return []
    seconds_by_cause = {cause: getattr(period, cause) for cause in _CAUSES}
    longest_first = sorted(seconds_by_cause, key=lambda cause: -seconds_by_cause[cause])
    negligible_seconds = (1 - _FULLY_LENT_SHARE) * period.offered
    notable_causes = [cause for cause in longest_first if seconds_by_cause[cause] > negligible_seconds]
    if not notable_causes and not period.faults and period.offered:
        # Time was lost, but every single cause is small: name the longest, so that there is an explanation.
        notable_causes = longest_first[:1]
    return [*map(fault_in_words, fault_reasons(period)), *(_CAUSES[cause] for cause in notable_causes)]


def why_not_lent(history: MachineHistory) -> str:
    """Return why a machine was not lent in its last window; empty if there is nothing to report.

    The text also says if the record has a gap after that window, or has no window at all.
    """
    if not history.windows:
        return "no record yet"
    causes = causes_of(history.last_window) if history.last_window is not None else []
    if (count := lost_in_a_row(history)) > 1:
        # The last window was lost to a fault, and `causes_of` lists faults first.
        causes[0] += f", {count} windows in a row"
    ends_with_gap = bool(history.windows[-1].unwatched)
    if ends_with_gap:
        causes.append("since then no controller, or no answer from its schedule")
    return "; ".join(causes)
