"""With `--no-history`, the status keeps only what a rule needs, and Events and logs name no program."""

import json
import logging

import pytest

from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.core import names
from fivespot.core.protocol.request import request_annotations
from tests.support.faultyapi.faults import Answer
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.plain_way import PlainNodeWay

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


def events_with_program(here: Lab) -> set[str]:
    events = [change.new for change in here.changes if change.resource.startswith("events") and change.new]
    assert "EmergencyReclaim" in {event["reason"] for event in events}
    return {event["reason"] for event in events if "secret-project" in json.dumps(event)}


@pytest.mark.quick(1)
@pytest.mark.parametrize("keeps_records", [False, True])
@story_of_a_lab
async def test_only_one_event_names_the_program(
    here: Lab, caplog: pytest.LogCaptureFixture, *, keeps_records: bool
) -> None:
    caplog.set_level(logging.DEBUG, "fivespot")
    await lend(here, keeps_records=keeps_records)
    here.pod("job")
    await reclaim(here)
    for is_on in (True, False):
        here.edit(killSwitch=is_on)
        await here.rest(5)
    assert "secret-project" in here.status()["message"]
    await release(here)
    assert events_with_program(here) == ({"EmergencyReclaim"} if keeps_records else set())
    assert ("secret-project" in str([vars(record) for record in caplog.records])) is keeps_records


@pytest.mark.quick(0)
@pytest.mark.one_way("with Cluster API, a reclaim does not wait for a list of pods", way=PlainNodeWay)
@story_of_a_lab
async def test_stalled_reclaim_names_no_program(here: Lab) -> None:
    await lend(here)
    here.child.faults.add(Answer(403, "Forbidden"), times=None, verb="list", resource="pods")
    here.change_node(annotations=request_annotations("process-match: secret-project", here.clock.now()))
    await here.rest(700)
    progress = here.condition("Progressing")
    assert (progress["reason"], "secret-project" in progress["message"]) == ("Stalled", True)
    assert events_with_program(here) == set()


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
