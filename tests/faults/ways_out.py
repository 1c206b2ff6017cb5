"""The removals that delete a Machine without a finished drain."""

import pytest

from tests.crashes.stories import ask_for_the_host, up
from tests.support.site.lab import Lab
from tests.support.site.scenario import DESK

WAYS_OUT = {
    "reclaim": ask_for_the_host,
    "kill switch": lambda here: here.edit(killSwitch=True),
    "time-out": lambda here: here.schedule(active=False),
    "deleted Cluster": Lab.hold_cluster,
}
each_way_out = pytest.mark.parametrize("way_out", WAYS_OUT)


async def lend(here: Lab, *, is_confirmed: bool = False) -> None:
    """Lend a host to a pod that a budget protects. `is_confirmed`: whether a kubelet reports its end."""
    await here.start_controller()
    await up(here, reclaim={}, nodeDrainTimeout="10s")
    here.budget("web", 0)
    here.pod("web-0")
    if not is_confirmed:
        here.others.asleep.add(DESK)
    await here.rest(5)
