"""Lend the desk of a lab, and read its machine's record."""

from fivespot.core.decision.reading import read_machine
from fivespot.core.library.history import TIME_USE_NAMES, MachineHistory, history_of
from tests.support.site.lab import Lab
from tests.support.site.scenario import DESK


def history(here: Lab, name: str = DESK) -> MachineHistory:
    return history_of(read_machine(here.machine(name)), here.clock.now())


def minutes(here: Lab) -> list[dict[str, int]]:
    """Return the uses of each window that took more than half a minute, with the reasons of the faults."""
    found = []
    for window in history(here).windows:
        seconds = {use: getattr(window, use) for use in TIME_USE_NAMES[1:] if use != "fault"}
        seconds |= {each.reason: each.seconds for each in window.faults}
        found.append({use: round(each / 60) for use, each in seconds.items() if round(each / 60)})
    return found


def status_writes(here: Lab) -> int:
    return sum(it.asked.subresource == "status" and it.done for it in here.management.writes)


async def lend(here: Lab) -> None:
    await here.start_controller()
    here.add_machine(reclaim={})
    await here.until_phase("Active")
