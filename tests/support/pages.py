"""The examples in the pages of docs/, for tests that run them."""

import os
import re
import sys
import textwrap
from pathlib import Path

from tests.cli.running import ROOT


def blocks(page: str, heading: str, language: str) -> list[str]:
    """Return the code blocks of a language between a heading and the next one."""
    sections = re.split(r"^##+ (.*)\n", (ROOT / "docs" / page).read_text(), flags=re.MULTILINE)
    found = re.findall(rf"```{language}\n(.*?) *```", sections[sections.index(heading) + 1], re.DOTALL)
    assert found, f"{page} has no {language} below {heading}"
    return [textwrap.dedent(block) for block in found]


def script(page: str, heading: str) -> tuple[str, ...]:
    """Return a shell command that runs the commands below a heading, and stops at the first failure."""
    commands = re.findall(r"^\$ ((?:.*\\\n)*.*)", "".join(blocks(page, heading, "console")), re.MULTILINE)
    return ("bash", "-euo", "pipefail", "-c", "\n".join(commands))


def environment_with(*folders: Path) -> dict[str, str]:
    """Return the environment of a user who has `5spot` and the programs of these folders."""
    path = (*folders, Path(sys.executable).parent, os.environ["PATH"])
    return os.environ | {"PATH": os.pathsep.join(map(str, path))}
