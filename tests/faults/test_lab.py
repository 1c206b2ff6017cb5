"""The lab fails a story that violates an invariant, unless the story names that one."""

from collections.abc import Callable

import pytest

from tests.support.site.lab import Lab, lab
from tests.support.site.scenario import DESK, NAMESPACE
from tests.support.site.site import MACHINES
from tests.support.site.virtual_time import VirtualClock, run_virtually

pytestmark = pytest.mark.one_way("no controller runs")


def change_a_stranger(here: Lab) -> None:
    here.leave_alone("nodes", here.child.create("v1", "nodes", {"metadata": {"name": "theirs"}, "spec": {}}))
    here.change_node("theirs", unschedulable=True)


def claim_a_missing_node(here: Lab) -> None:
    here.add_machine()
    here.management.world.store.put(MACHINES, (NAMESPACE, DESK), here.machine() | {"status": {"ready": True}})


def fail(here: Lab) -> None:
    raise LookupError("the story's own error")


def run(*steps: Callable[[Lab], None], breaks: str = "") -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock, breaks=breaks) as here:
            for step in steps:
                step(here)

    run_virtually(story)


def test_violation_fails_the_story() -> None:
    with pytest.raises(AssertionError, match=r"^strangers stay: "):
        run(change_a_stranger)


def test_only_the_named_invariant_is_spared() -> None:
    run(change_a_stranger, breaks="strangers stay")
    with pytest.raises(AssertionError, match=r"^true readiness: "):
        run(change_a_stranger, claim_a_missing_node, breaks="strangers stay")


def test_named_invariant_must_be_violated() -> None:
    with pytest.raises(AssertionError, match="does not violate"):
        run(breaks="strangers stay")


def test_violation_does_not_hide_the_error_of_a_story() -> None:
    with pytest.raises(LookupError):
        run(change_a_stranger, fail)
