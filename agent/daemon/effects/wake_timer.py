"""Performs the calls of systemd for the timer that wakes the host."""

from fivespot.core.agent.actions import SetTimer
from fivespot.core.agent.events import TimerAnswered
from fivespot.core.errors import FivespotError


def call_systemd(call: SetTimer) -> TimerAnswered:
    """Perform the call, and return its result."""
    from fivespot.adapters.node.wake_timer import set_timer  # noqa: PLC0415 - saves memory

    try:
        set_timer(call.at)
    except FivespotError as error:
        return TimerAnswered(str(error))
    return TimerAnswered()
