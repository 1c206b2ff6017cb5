"""Random graphs of composites publish in random orders. No time passes, so no answer may wait for a timer."""

import random

import attrs
import pytest

from fivespot.core.decision.knowledge import Present
from tests.core.provider.namespace import ABSTAINS, NOW, SECOND, Namespace, Value, combine
from tests.core.provider.neighbours import MANUAL, abstains
from tests.support.sizes import seeds

LEAVES = ("a", "b", "c")
COMPOSITES = 8


class Graph:
    """Composites up to the greatest depth, and what their leaves truly answer."""

    def __init__(self, rng: random.Random) -> None:
        self.rng = rng
        self.here = Namespace()
        self.leaves: dict[str, Value] = {}
        self.composites: dict[str, tuple[str, list[str]]] = {}
        for name in LEAVES:
            self.change(name)
            self.publish(name)
        for index in range(COMPOSITES):
            operator = rng.choice(["allOf", "anyOf", "not", "firstOf"])
            choice = [*LEAVES, *list(self.composites)[-3:]]
            members = rng.sample(choice, 1 if operator == "not" else rng.randint(2, 3))
            self.composites[f"c{index}"] = operator, members
            self.here.composite(f"c{index}", operator, *members)

    def truth(self, name: str) -> Value:
        if name in self.leaves:
            return self.leaves[name]
        operator, members = self.composites[name]
        return combine(operator, [self.truth(member) for member in members])

    def true_answer(self, name: str) -> Value:
        return None if self.truth(name) == ABSTAINS else self.truth(name)

    def change(self, name: str) -> None:
        values = [value for value in (True, False, True, False, ABSTAINS) if value != self.leaves.get(name)]
        self.leaves[name] = self.rng.choice(values)

    def publish(self, name: str) -> None:
        """Publish a leaf or a composite. Whatever a composite writes must be true."""
        if name in self.leaves:
            self.here.leaf(name, self.leaves[name] is True, kind=MANUAL)
            if self.leaves[name] == ABSTAINS:
                self.here.known[name] = abstains()
        elif (answer := self.here.publish(name).answer) is not None:
            assert answer is self.true_answer(name), (name, self.composites, self.leaves)

    def publish_each_composite_once(self) -> None:
        for name in self.rng.sample(list(self.composites), COMPOSITES):
            self.publish(name)
            assert self.here.verdict(name).active is self.true_answer(name), (name, self.composites)


@pytest.mark.parametrize("seed", seeds(2, 24))
def test_first_answer_after_a_change_is_true(seed: int) -> None:
    rng = random.Random(seed)
    for _ in range(3):
        graph = Graph(rng)
        for leaf in rng.choices(LEAVES, k=4):
            graph.change(leaf)
            graph.publish(leaf)
            graph.publish_each_composite_once()


@pytest.mark.parametrize("seed", seeds(2, 24))
def test_no_answer_after_an_outage_is_false(seed: int) -> None:
    """In the outage, leaves were edited, or have passed their announced times."""
    rng = random.Random(seed)
    for _ in range(4):
        graph = Graph(rng)
        here = graph.here
        changed = rng.sample(LEAVES, rng.randint(2, 3))
        for name in changed:
            if graph.leaves[name] == ABSTAINS or rng.random() < 0.5:
                here.known[name] = Present(attrs.evolve(here.known[name].value, generation=2))
            else:
                here.leaf(name, graph.leaves[name], here.now - rng.choice([0, 3600]) * SECOND, MANUAL)
            graph.change(name)
        events = [*changed, *graph.composites, *graph.composites]
        for name in rng.sample(events, len(events)):
            graph.publish(name)
        graph.publish_each_composite_once()


def test_handover_beside_an_abstainer_writes_nothing() -> None:
    here = Namespace(now=NOW - SECOND)
    here.leaf("override", True, ready="False", reason="Expired")
    here.leaf("early", True, NOW)
    here.leaf("late", False, NOW)
    here.composite("shifts", "anyOf", "early", "late")
    before = here.composite("lend", "anyOf", "override", "shifts").status
    here.now = NOW
    here.leaf("early", False)
    assert here.publish("lend").status == before
