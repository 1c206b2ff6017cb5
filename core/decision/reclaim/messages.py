"""The wording of reclaims and holds."""

from collections.abc import Sequence
from typing import Final

from fivespot.core.names import RECLAIM_HOLD
from fivespot.core.protocol.request import NO_REASON
from fivespot.core.texts.phrases import join_first_names

HOLD_UNREADABLE: Final = f"the annotation {RECLAIM_HOLD} has no reason that can be read"


HELD_BY_NODE: Final = "the Node has kept the hold of an earlier reclaim"


def reclaim_in_progress(reason: str | None, *, names_cause: bool = True) -> str:
    return f"reclaim in progress{_cause(reason) if names_cause else ''}"


def _cause(reason: str | None) -> str:
    return f": {reason or NO_REASON}"


def reclaim_held(reason: str | None, release: str = "", *, ends: str = "", names_cause: bool = True) -> str:
    """Describe a hold: the `reason` of its request, and how it ends.

    `ends` says in words when the hold ends by itself. Without that, the message shows `release`, the command
    that releases it, if one is given.
    """
    text = f"kept out of the cluster after a reclaim{_cause(reason) if names_cause else ''}"
    if ends:
        return f"{text}; this ends {ends}"
    return f"{text}; to release it: {release}" if release else text


def running_until_reset(pods: Sequence[str]) -> str:
    return f"until the host is reset, these pods may still run: {join_first_names(pods, 10)}"


def reclaimed_again(minutes: int) -> str:
    return f"reclaimed for the third time within {minutes} minutes"


STALE_REQUEST_REMOVED: Final = "removed a reclaim request that is older than this machine"
