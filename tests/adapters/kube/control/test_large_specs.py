"""The cache keeps a large spec in little memory, and loses nothing of it."""

import gc
import json
import tracemalloc

import pytest

from fivespot.adapters.kube.control.streams import MACHINES
from fivespot.core.decision.knowledge import value_of
from tests.support import builders
from tests.support.site.lab import lab
from tests.support.site.site import HOSTS
from tests.support.site.virtual_time import VirtualClock, run_virtually

LARGE = builders.changed(
    builders.scheduled_machine(), {"spec.infrastructureSpec.spec.files": [{"é": [n]} for n in range(3000)]}
)


@pytest.mark.quick(0)
def test_cached_spec_is_smaller_than_its_json() -> None:
    text = json.dumps(LARGE)
    MACHINES.read(LARGE, None)  # the first read builds the decoders
    tracemalloc.start()
    try:
        view = value_of(MACHINES.read(json.loads(text), None))
        gc.collect()
        kept, _ = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert view is not None
    assert view.spec is not None
    assert dict(view.spec.infrastructure_spec.spec) == LARGE["spec"]["infrastructureSpec"]["spec"]
    assert kept < len(text)


@pytest.mark.slow
def test_large_spec_is_created_whole_killed_and_deleted() -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            host = LARGE["spec"]["infrastructureSpec"]
            here.add_machine(infrastructureSpec=host)
            await here.start_controller()
            await here.until_phase("Active")
            assert (here.get(HOSTS) or {})["spec"]["files"] == host["spec"]["files"]
            here.edit(killSwitch=True)
            await here.until_phase("Terminated")
            here.delete_machine()
            await here.until(lambda: not here.there("scheduledmachines.5spot.finos.org"))
            await here.end()

    run_virtually(story)
