"""The pages of the manual, and their blocks."""

import re

from tests.cli.running import ROOT

_PATTERNS = (
    "*.md",
    "docs/*.md",
    "ADR/*.md",
    "deploy/*.md",
    "deploy/*/*.md",
    "tests/*.md",
    "tests/bench/*.md",
)
PAGES = sorted(page for pattern in _PATTERNS for page in ROOT.glob(pattern))
_CONTINUED = re.compile(r"\\\n|(?<=\|)\n|\n(?= +\| )")
_BLOCK = re.compile(r"^( *)```(\w*)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)


def blocks(text, language):
    return [
        re.sub(f"(?m)^{indent}", "", body) for indent, name, body in _BLOCK.findall(text) if name == language
    ]


def anchor_of(heading):
    return re.sub(r"[^\w -]", "", heading.lower()).strip().replace(" ", "-")


def prose(text):
    return _BLOCK.sub("", text)


def commands(text):
    """Return what a reader types in the console blocks."""
    lines = (line for block in blocks(text, "console") for line in _CONTINUED.sub(" ", block).splitlines())
    return [line[2:] for line in lines if line.startswith("$ ")]
