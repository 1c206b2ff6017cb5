"""The marks of a Node that a setting of the controller must not remove. The seeded dawns have the rest."""

import pytest

from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.core import names
from fivespot.core.decision.policy import Policy
from fivespot.core.reconcile.caps import Caps, Stage
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.plain_node import PROGRAM
from tests.support.site.scenario import DESK, NAMESPACE
from tests.support.site.site import SCHEDULES

pytestmark = pytest.mark.usefixtures("way")


@story_of_a_lab
async def test_label_hours_switches_only_its_label(here: Lab) -> None:
    policy = Policy(label_hours=False)
    here.controller = MachineController(here.gateway, here.clock, allow_local_child=True, policy=policy)
    here.add_agent_namespace()
    _announce_the_end(here, 36000)
    await here.start_controller()
    here.add_machine(killIfCommands=[PROGRAM], reclaim={"keepAwake": True}, notice="30m")
    await here.until_lent(PROGRAM)
    for seconds in (5, 3700):
        await here.rest(seconds)
        labels = here.node()["metadata"]["labels"]
        assert 3600 < int(labels[names.AWAKE_UNTIL_LABEL]) - here.clock.now().timestamp() <= 7200
        assert names.HOURS_LEFT_LABEL not in labels


@story_of_a_lab
async def test_leaving_taint_stays_in_the_queue_for_a_drain(here: Lab) -> None:
    caps, desks = {Stage.DRAINING: Caps(overall=1)}, (DESK, "other")
    here.controller = MachineController(here.gateway, here.clock, allow_local_child=True, caps=caps)
    _announce_the_end(here, 600)
    await here.start_controller()
    here.budget("protected", 0)
    for name in desks:
        here.add_machine(name, notice="30m")
        await here.until(lambda name=name: here.phase(name) == "Active")
        here.add_pod(name, name, labels={"app": "protected"})
    await here.rest(5)
    here.schedule(active=False)
    await here.rest(30)
    (waiting,) = (name for name in desks if here.condition("Ready", name)["reason"] == "WaitingForSlot")
    assert names.LEAVING_TAINT in [taint["key"] for taint in here.node(waiting)["spec"]["taints"]]


def _announce_the_end(here: Lab, seconds: int) -> None:
    found, world = here.get(SCHEDULES, "nights"), here.management.world
    status = found["status"] | {"nextTransitionTime": world.time_text_after(seconds)}
    world.store.put(SCHEDULES, (NAMESPACE, "nights"), found | {"status": status})
