"""The examples in the pages of docs/, for tests that run them."""

import os
import re
import sys
from pathlib import Path

from tests.cli.running import ROOT
from tests.docs import pages


def section(page: str, heading: str) -> str:
    """Return the text between a heading and the next one. `page` is relative to docs/."""
    sections = re.split(r"^##+ (.*)\n", (ROOT / "docs" / page).read_text(), flags=re.MULTILINE)
    return sections[sections.index(heading) + 1]


def newest_changelog_section(start: str) -> str:
    """Return the changelog's first section whose heading begins with these words, with its subsections."""
    sections = re.split(r"^#{2,3} ", (ROOT / "CHANGELOG.md").read_text(), flags=re.MULTILINE)
    return next(text for text in sections if text.startswith(f"{start} ")).partition("\n")[2]


def blocks(page: str, heading: str, language: str) -> list[str]:
    """Return the code blocks of a language between a heading and the next one."""
    return pages.blocks(section(page, heading), language)


def commands(page: str, heading: str, *, without: str | None = None) -> list[str]:
    """Return the commands between a heading and the next one, except the one that contains `without`."""
    found = pages.commands(section(page, heading))
    assert found, f"{page} has no commands below {heading}"
    if without is not None:
        found.remove(command(page, heading, without))
    return found


def command(page: str, heading: str, containing: str) -> str:
    """Return the only command below a heading that contains this text."""
    found = [line for line in commands(page, heading) if containing in line]
    assert len(found) == 1, f"{page} needs one command with {containing!r} below {heading}, but has {found}"
    return found[0]


def bash(*lines: str) -> tuple[str, ...]:
    """Return a shell command that runs these lines, and stops at the first failure."""
    return ("bash", "-euo", "pipefail", "-c", "\n".join(lines))


def script(page: str, heading: str) -> tuple[str, ...]:
    """Return a shell command that runs the commands below a heading."""
    return bash(*commands(page, heading))


def environment_with(*folders: Path) -> dict[str, str]:
    """Return the environment of a user who has `5spot` and the programs of these folders."""
    path = (*folders, Path(sys.executable).parent, os.environ["PATH"])
    return os.environ | {"PATH": os.pathsep.join(map(str, path))}
