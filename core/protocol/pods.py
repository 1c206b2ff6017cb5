"""The values of `has-pods`: what the controller tells the agent of a closed Node about borrowers' pods."""

from enum import Enum


class ClosedPods(Enum):
    """The pods of borrowers on a closed Node. If it has several kinds, the first one counts."""

    STOPPABLE = "true"
    """A request would end a pod sooner. Agents of 0.5.0 know only this value."""
    STAYING = "staying"
    """A pod runs on, and no request ends it."""
    ENDING = "ending"
    """Each pod is ending, or is about to. A request would not make that faster."""


def read_closed_pods(text: str) -> ClosedPods:
    """Return the value of the annotation. One of a later release promises no end."""
    return next((it for it in ClosedPods if it.value == text), ClosedPods.STAYING)
