"""The wording that several folders share. Each folder has the rest in a `messages.py` of its own.

Each text says what happened, to which object, and what to do. It begins in lower case, because texts are
joined: `why` is the text that follows a colon. The reasons beside these texts are in `core/api/reasons.py`.
"""

from typing import Final

RUN_DOCTOR: Final = "To find the cause: 5spot doctor"


def paused(by: str) -> str:
    return f"paused by {by}"


def step_failed(step: str, why: str) -> str:
    return f"could not {step}: {why}"


def host_in_use(host: str, other: str, kind: str = "ScheduledMachine") -> str:
    return f"waiting for host {host}: {kind} {other} still has it"


def host_reclaimed(host: str, other: str) -> str:
    return (
        f"waiting for host {host}: its owner has reclaimed it from ScheduledMachine {other}; "
        "release that machine first"
    )
