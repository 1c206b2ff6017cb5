"""The indexes, compared with simple references."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, rule

from fivespot.adapters.kube.runtime.index import ReverseIndex
from fivespot.core.reconcile.hosts import Sharing

KEYS = st.sampled_from(["a", "b", "c", "d"])
THINGS = st.frozensets(st.integers(0, 5), max_size=4)


class Both(RuleBasedStateMachine):
    def __init__(self) -> None:
        super().__init__()
        self.index: ReverseIndex[str, int] = ReverseIndex()
        self.reference: dict[str, frozenset[int]] = {}

    @rule(key=KEYS, things=THINGS)
    def put(self, key: str, things: frozenset[int]) -> None:
        self.index.put(key, things)
        self.reference[key] = things

    @rule(key=KEYS)
    def take_out(self, key: str) -> None:
        self.index.put(key, ())
        self.reference.pop(key, None)

    @invariant()
    def both_directions_agree(self) -> None:
        for thing in range(6):
            assert set(self.index.keys_referring_to(thing)) == {
                key for key, things in self.reference.items() if thing in things
            }
        assert len(self.index) == len(frozenset().union(*self.reference.values()))


TestReverseIndex = Both.TestCase


@pytest.mark.quick(0)
@given(st.lists(st.tuples(KEYS, THINGS)))
def test_index_is_empty_after_all_keys_are_removed(puts: list[tuple[str, frozenset[int]]]) -> None:
    index: ReverseIndex[str, int] = ReverseIndex()
    for key, things in puts:
        index.put(key, things)
    for key, _ in puts:
        index.put(key, ())
    assert len(index) == 0


@given(st.lists(st.tuples(st.sampled_from("abcdef"), st.sampled_from([None, 1, 2]))))
def test_sharing_names_another_key_with_the_same_value(puts: list[tuple[str, int | None]]) -> None:
    index: Sharing[int] = Sharing()
    things: dict[str, int | None] = {}

    def others() -> dict[str, str]:
        return {
            key: next((other for other in sorted(things) if other != key and things[other] == thing), "")
            for key, thing in things.items()
            if thing is not None
        }

    for key, thing in puts:
        before, things[key] = others(), thing
        changed, after = index.put(key, thing), others()
        assert {name: index.other(name) for name in after} == after
        assert {name for name in before.keys() & after if before[name] != after[name]} <= {*changed, key}
