"""Performs the calls of systemd for the timer that wakes the host."""

from fivespot.core.agent.actions import SetTimer
from fivespot.core.agent.events import TimerAnswered
from fivespot.core.errors import FivespotError


def call_systemd(call: SetTimer) -> TimerAnswered:
    """Set or remove the wake-up timer in systemd, and return the result as an event."""
    from fivespot.adapters.node.wake_timer import set_timer  # noqa: PLC0415 - saves memory

    try:
        set_timer(call.at)
    except FivespotError as error:
        return TimerAnswered(str(error))
    return TimerAnswered()
