"""The parameter `way` itself: it reaches the site, and a story without it or a reason fails."""

import pytest

from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.plain_way import PlainNodeWay
from tests.support.site.way import Way


def test_story_without_parameter_or_reason_fails() -> None:
    @story_of_a_lab
    async def story(here: Lab) -> None:
        here.add_machine()

    with pytest.raises(AssertionError, match="take the fixture `way`, or say why"):
        story()


@story_of_a_lab
async def test_machine_lends_in_the_way_of_the_test(here: Lab, way: type[Way]) -> None:
    here.add_machine()
    assert ("node" in here.machine()["spec"]) is (way is PlainNodeWay)
