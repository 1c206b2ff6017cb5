"""The values of `has-pods`: what the controller tells the agent of a closed Node about borrowers' pods."""

from enum import Enum


class ClosedPods(Enum):
    """The state of borrowers' pods on a closed Node. If several values apply, the first one counts."""

    STOPPABLE = "true"
    """A request would end a pod sooner."""
    STAYING = "staying"
    """A pod runs on, and no request ends it."""
    ENDING = "ending"
    """Each pod is ending, or is about to. A request would not make that faster."""


def read_closed_pods(text: str) -> ClosedPods:
    """Parse the annotation `has-pods`. An unknown value, as from a later release, counts as STAYING."""
    return next((state for state in ClosedPods if state.value == text), ClosedPods.STAYING)
