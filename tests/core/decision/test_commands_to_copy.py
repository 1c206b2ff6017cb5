"""A command in a status or an Event works as printed. `commands_can_be_copied` checks joined texts."""

import ast
from pathlib import Path

from fivespot.core import decision
from tests.model.laws import punctuated_command
from tests.model.plain_node import moves as desk
from tests.model.plain_node.worlds import STARTS
from tests.model.scenarios import goes_on, happens
from tests.model.worlds import life_after


def test_no_wording_has_punctuation_after_a_command():
    texts = [
        "".join(part.value if isinstance(part, ast.Constant) else "X" for part in parts)
        for path in Path(decision.__file__).parent.rglob("*messages.py")
        for node in ast.walk(ast.parse(path.read_text().replace("{AGENT_PROGRAM}", "5spot-agent")))
        if isinstance(node, ast.JoinedStr) or isinstance(getattr(node, "value", None), str)
        for parts in [getattr(node, "values", [node])]
    ]
    assert len(texts) > 100
    assert list(filter(None, map(punctuated_command, texts))) == []


def test_release_command_ends_before_the_next_sentence():
    life = life_after(*STARTS["held"], happens(desk.pod_arrives), goes_on)
    command, sentence = life.view.status.message.split(" ; ")
    assert (command[-1], sentence[:19]) == ("Z", "5-Spot has cordoned")
