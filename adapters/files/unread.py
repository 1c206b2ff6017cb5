"""Explain why an entry of a folder was skipped, if a user could expect it to be read."""

import os
import re
from collections.abc import Collection
from pathlib import Path
from typing import Final

from fivespot.core.names import MACHINE_GROUP

ENDINGS: Final = (".yaml", ".yml", ".json")

_HEAD_BYTES: Final = 2**18
_START: Final = re.compile(r"(?:\s|#.*|---)*+(?:\{|(?:apiVersion|kind|metadata|spec|items):)")
"""The start of a manifest. A README that quotes a manifest starts otherwise."""
_OURS: Final = re.compile(rf"""apiVersion["']?: *["']?(?:\w+\.)?{re.escape(MACHINE_GROUP)}/""")


def why_unread(path: Path, read: Collection[str]) -> str | None:
    """Return why an entry of a folder was passed over; None if no manifest of 5-Spot seems to be lost.

    `read` has the real paths of the files and folders that were read.
    """
    if os.path.realpath(path) in read:
        return None
    if not os.path.isdir(path):
        if path.name.endswith(ENDINGS):
            # Named pipes are the only files with a manifest's ending that are skipped when a folder is read.
            return "it is a named pipe"
        return f"its name ends in none of {', '.join(ENDINGS)}" if _looks_like_ours(path) else None
    if not path.name.startswith("."):
        # A visible folder that is no link is skipped only if it cannot be opened, which is reported already.
        return "it is a link to a folder" if os.path.islink(path) else None
    files = (Path(top, name) for top, _, names in os.walk(path) for name in names if name.endswith(ENDINGS))
    has_ours = any(_looks_like_ours(file) and os.path.realpath(file) not in read for file in files)
    return "it is a hidden folder" if has_ours else None


def _looks_like_ours(path: Path) -> bool:
    try:
        if not os.path.isfile(path):
            return False
        with path.open("rb") as file:
            # Keep only ASCII without NULs, so that a byte order mark or UTF-16 does not hide the text.
            text = file.read(_HEAD_BYTES).decode("ascii", "ignore").replace("\0", "")
    except OSError:
        return False
    return bool(_START.match(text) and _OURS.search(text))
