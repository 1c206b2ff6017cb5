"""A request for the host: three annotations of its Node.

The reason has two parts, as in `process-match: java`. The first one names the cause, and only this module
reads or writes it. Rules use the `RequestCause`.
"""

from collections.abc import Mapping
from datetime import datetime
from enum import Enum, auto
from typing import Final

import attrs

from fivespot.core.names import RECLAIM_REASON, RECLAIM_REQUESTED, RECLAIM_REQUESTED_AT
from fivespot.core.protocol.features import TRIGGERS, Trigger
from fivespot.core.times.instant import format_instant, instant_or_none

REASON_LENGTH: Final = 128
NO_REASON: Final = "no reason given"
KEEP_REASON: Final = "owner-keeps: for a limited time"
PRESENCE_REASON: Final = "the owner was there"
"""Names neither program nor trigger, for the copy of a hold that borrowers can read."""
_PROGRAM: Final = "process-match"
_PRESENCE_PREFIXES: Final = frozenset({_PROGRAM, *(trigger.reason for trigger in TRIGGERS)})


class RequestCause(Enum):
    """Why the host was requested."""

    PRESENCE = auto()
    """A listed program, or a trigger."""
    KEEPING = auto()
    """`5spot-agent request --until`."""
    BY_HAND = auto()
    """An operator, or the owner without an end. A reason of a later release counts as this, too."""


def cause_in(reason: str | None) -> RequestCause:
    """Classify the reason text of a reclaim request."""
    prefix, colon, _ = (reason or "").partition(": ")
    if (colon and prefix in _PRESENCE_PREFIXES) or reason == PRESENCE_REASON:
        return RequestCause.PRESENCE
    return RequestCause.KEEPING if reason == KEEP_REASON else RequestCause.BY_HAND


def reason_of_program(pattern: str) -> str:
    """Return the reason of a reclaim request for a program that matches `pattern` in `killIfCommands`."""
    return f"{_PROGRAM}: {pattern}"


def reason_of_trigger(trigger: Trigger, event: str) -> str:
    """Return the reason text of a reclaim request for a trigger. `event` says what happened on the host."""
    return f"{trigger.reason}: {event}"


def reason_by_hand(text: str) -> str:
    """Return the reason for an operator's request: `text`, with a prefix if it looks like an agent's reason.

    So `cause_in` always returns `BY_HAND` for it.
    """
    return text if cause_in(_printable_reason(text)) is RequestCause.BY_HAND else f"by hand: {text}"


@attrs.frozen(kw_only=True)
class Request:
    """A reclaim request on the Node with `node_uid`. `text` and `requested_at` are the raw annotations."""

    text: str
    requested_at: str | None
    node_uid: str = ""

    @property
    def reason(self) -> str:
        """The reason that the requester wrote, shortened to one printable line for the machine's status."""
        return _printable_reason(self.text) or NO_REASON

    @property
    def at(self) -> datetime | None:
        """When the host was requested, by the requester's clock; None if that is missing or malformed."""
        return instant_or_none(self.requested_at)


def read_request(annotations: Mapping[str, str], node_uid: str) -> Request | None:
    """Return the request in the annotations of a Node; None without one."""
    if annotations.get(RECLAIM_REQUESTED) != "true":
        return None
    text = annotations.get(RECLAIM_REASON, "")
    at = annotations.get(RECLAIM_REQUESTED_AT)
    return Request(text=text, requested_at=at, node_uid=node_uid)


def request_annotations(reason: str, at: datetime) -> dict[str, str]:
    """Return the annotations that, written on a Node, ask the controller to give its host back."""
    time = format_instant(at.replace(microsecond=0))
    return {RECLAIM_REQUESTED: "true", RECLAIM_REASON: reason, RECLAIM_REQUESTED_AT: time}


def _printable_reason(text: str) -> str:
    # A no-break space is not printable, and dropping it would join two words.
    return "".join(char for char in " ".join(text.split()) if char.isprintable())[:REASON_LENGTH]
