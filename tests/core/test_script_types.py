"""What `mypy --strict` says of the script in a user's program."""

import os
import re
import subprocess
import sys
from pathlib import Path
from typing import get_args

import pytest

from fivespot.core import ScriptEntry
from fivespot.core.library.simulation.script.entries import ENTRY_OF_VERB, Field
from tests.cli.running import ROOT
from tests.docs.sections import blocks

PROGRAM = """
from collections.abc import Iterable, Mapping
from typing import Any

fleet, end = run.fleet, run.end
loaded: Any = []
dicts: list[dict[str, Any]] = []
objects: Iterable[object] = []
mapping: Mapping[str, object] = {}
entry = {"at": "22:00", "reclaim": "a"}
mixed = [entry, {"at": start, "answer": "b", "active": True}]
"""
RIGHT_SCRIPTS = [
    *("loaded", "dicts", "objects", "mapping", "entry", "mixed", "run.script", "run.script[0]", "[]", "()"),
    "[entry, mapping, loaded, run.script[0], *objects, *script]",
    "[entry | {'at': '23:00'}, dict(at='1h', release='a')]",
    "mixed + [{'at': '1h', 'edit': ['a', 'b'], 'spec': {'enabled': False}}]",
    "({'at': '1h', 'present': name, 'for': timedelta(1)} for name in 'ab')",
]
WRONG_SCRIPTS = [
    "[{'at': '1h', 'recliam': 'a'}]",
    "[entry, {'at': '1h', 'present': 'a', 'untill': '2h'}]",
    "{'at': '1h', 'recliam': 'a'}",
    "({'at': '1h', 'recliam': 'a'},)",
    "[{'at': '1h', 'recliam': name} for name in 'ab']",
    "({'at': '1h', 'recliam': name} for name in 'ab')",
]
RIGHT_ENTRIES = [
    "{'at': start, 'reclaim': ['a', 'b'], 'reason': 'a game'}",
    "{'at': timedelta(1), 'release': 'a'}",
    "{'at': '1h', 'edit': 'a', 'spec': {'enabled': False}}",
    "{'at': '1h', 'unreadable': 'b'}",
    "{'at': '1h', 'answer': 'b', 'active': True}",
    "{'at': '1h', 'present': 'a', 'until': end}",
]
WRONG_ENTRIES = [
    "{'at': '1h', 'recliam': 'a'}",
    "{'reclaim': 'a'}",
    "{'at': '1h', 'reclaim': 'a', 'for': '1h'}",
    "{'at': '1h', 'answer': 'b', 'active': 'yes'}",
]


def _statements(scripts: list[str], entries: list[str]) -> list[str]:
    calls = [f"simulate(fleet, start=start, end=end, script={it})" for it in scripts]
    return calls + [f"script.append({it})" for it in entries]


@pytest.mark.quick(0)
def test_mypy_refuses_only_the_wrong_scripts(tmp_path: Path) -> None:
    (example,) = blocks("library.md", "A typed script", "python")
    wrong = _statements(WRONG_SCRIPTS, WRONG_ENTRIES)
    lines = [*(example + PROGRAM).splitlines(), *_statements(RIGHT_SCRIPTS, RIGHT_ENTRIES), *wrong]
    (tmp_path / "program.py").write_text("\n".join(lines))
    done = subprocess.run(
        [sys.executable, "-m", "mypy", "--strict", "--follow-imports=silent", "program.py"],
        cwd=tmp_path,
        env=os.environ | {"MYPYPATH": str(ROOT / "src")},
        capture_output=True,
        text=True,
        check=False,
    )
    refused = {lines[int(number) - 1] for number in re.findall(r"program\.py:(\d+): error", done.stdout)}
    assert refused == set(wrong), done.stdout + done.stderr


def test_types_have_the_verbs_and_fields_of_the_reader() -> None:
    assert set(get_args(ScriptEntry.__value__)) == set(ENTRY_OF_VERB.values())
    assert set(get_args(Field.__value__)) == {
        key for it in ENTRY_OF_VERB.values() for key in it.__annotations__
    }
