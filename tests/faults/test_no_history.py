"""With `--no-history`, the status keeps of past reclaims only what a rule still needs."""

import json

import pytest

from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.core import names
from fivespot.core.protocol.request import request_annotations
from tests.support.faultyapi.faults import Answer
from tests.support.site.lab import Lab, story_of_a_lab

pytestmark = pytest.mark.usefixtures("way")


async def lend(here: Lab, *, keeps_records: bool = False, **reclaim: str) -> None:
    here.controller = MachineController(
        here.gateway, here.clock, allow_local_child=True, resync=None, keeps_records=keeps_records
    )
    await here.start_controller()
    here.add_machine(reclaim=reclaim)
    await here.until_phase("Active")


async def reclaim(here: Lab) -> None:
    here.change_node(annotations=request_annotations("process-match: secret-project", here.clock.now()))
    await here.until_phase("Disabled")


async def release(here: Lab) -> None:
    await here.rest(5)
    annotations = here.machine()["metadata"]["annotations"]
    here.edit(annotations={**annotations, names.RECLAIM_RELEASE: here.status()["reclaim"]["observedAt"]})
    await here.until_phase("Active")


@pytest.mark.quick(0)
@story_of_a_lab
async def test_program_goes_with_the_hold_and_times_later(here: Lab) -> None:
    await lend(here)
    await reclaim(here)
    assert "secret-project" in here.status()["reclaim"]["reason"]
    await release(here)
    assert "secret-project" not in json.dumps(here.machine())
    assert len(here.status()["reclaim"]["history"]) == 1
    await here.rest(610)
    assert "reclaim" not in here.status()


@story_of_a_lab
async def test_history_keeps_the_program_by_default(here: Lab) -> None:
    await lend(here, keeps_records=True)
    await reclaim(here)
    await release(here)
    await here.rest(7200)
    assert "secret-project" in here.status()["reclaim"]["history"][0]["reason"]


@story_of_a_lab
async def test_back_off_still_doubles_the_hold(here: Lab) -> None:
    await lend(here, rejoinAfter="30m")
    await reclaim(here)
    await here.rest(1800 + 3500)
    await reclaim(here)
    assert [entry.get("repeats") for entry in here.status()["reclaim"]["history"]] == [1]
    await here.rest(3500)
    assert here.status()["phase"] == "Disabled"
    await here.rest(100 + 3610)
    assert (here.status()["phase"], "reclaim" in here.status()) == ("Active", False)


@story_of_a_lab
async def test_copies_do_not_restore_a_forgotten_hold(here: Lab) -> None:
    await lend(here, rejoin="NextWindow")
    await reclaim(here)
    here.schedule(active=False)
    await here.rest(7200)
    # The hold ends, but its copy stays on a plain Node until the next attempt.
    here.child.faults.add(Answer(500, "InternalError"), verb="patch", resource="nodes")
    here.schedule(active=True)
    await here.rest(60)
    assert (here.status()["phase"], "reclaim" in here.status()) == ("Active", False)
