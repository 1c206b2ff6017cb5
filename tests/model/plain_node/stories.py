"""Tell a story of a plain Node in the model, and read its outcome."""

import attrs

from fivespot.core.api.common import Condition, condition
from fivespot.core.decision import actions as act
from fivespot.core.decision.decide import decide
from fivespot.core.decision.observation import PodView
from fivespot.core.library.simulation.fake_cluster import FakeCluster
from tests.model import model
from tests.model.life import Life
from tests.model.moves import Move
from tests.model.plain_node import states
from tests.model.plain_node.worlds import STARTS
from tests.model.scenarios import Told, happens
from tests.model.worlds import life_after


def at(start: str, *events: Move) -> Told:
    """Return the scenario at a start of `worlds.py`, at rest after these moves."""
    told = Told()
    told.life = life_after(*STARTS[start]).copy()
    happens(*events)(told)
    told.settle()
    return told


def found(life: Life, of_type: str) -> Condition | None:
    return condition(life.view.status.conditions, of_type)


def state(life: Life, of_type: str) -> tuple[str, str]:
    return found(life, of_type).status, found(life, of_type).reason


def working(life: Life) -> list[PodView]:
    return [pod for pod in life.fake.pods if states.works(pod)]


def settled(fake: FakeCluster, same_host: str = "") -> list[act.Event]:
    """Reconcile a wanted machine until nothing changes. Return its Events."""
    events: list[act.Event] = []
    for _ in range(16):
        decision = decide(fake.observe(model.VERDICTS["active"], same_host), model.NOW)
        actions = [action for group in decision.groups for action in group.actions]
        if fake.gone or (not actions and decision.status == fake.machine.status):
            return events
        fake.machine = attrs.evolve(fake.machine, status=decision.status)
        events += decision.events
        for action in actions:
            fake.perform(action, model.NOW)
    raise AssertionError("no rest")
