"""The remedy for a wrong guess. `tests/agent/test_closed_folders.py` has the guesses themselves."""

import pytest

from fivespot.core.agent.matching.guess import Guess


@pytest.mark.parametrize("folder", [b"a\x1b[2J", b"caf\xe9", b"a" * 250], ids=["control", "Latin-1", "long"])
def test_path_that_cannot_be_an_entry_is_not_advised(folder: bytes) -> None:
    guess = Guess(b"/home/ann", b"/home/ann/" + folder + b"/solver")
    assert "/solver" not in guess.remedy
    assert guess.reason("the agent").isprintable()
