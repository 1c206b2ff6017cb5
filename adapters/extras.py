"""How to add an optional package to this installation of 5-Spot."""

import os
import sys
from importlib.util import find_spec
from pathlib import Path
from typing import Final

_MODULES: Final = {"agent": "psutil", "exchanges": "exchange_calendars", "ical": "recurring_ical_events"}
"""Each extra, and a module that shows that it is installed."""
_INSTALL_COMMANDS: Final = {
    "pipx_metadata.json": "pipx install --force",
    "uv-receipt.toml": "uv tool install --reinstall",
}
"""pipx and uv mark their environments with these files. A plain `pip install` does not reach them."""


def how_to_install(extra: str) -> str:
    """Return advice with the command that adds an extra, for the installer of 5-Spot: pip, pipx or uv.

    The command also names the installed extras, because uv removes the extras that are not named.
    """
    commands = (
        command for marker, command in _INSTALL_COMMANDS.items() if os.path.exists(Path(sys.prefix, marker))
    )
    install = next(commands, "pip install")
    extras = ",".join(name for name, module in _MODULES.items() if name == extra or find_spec(module))
    return f"in the folder of 5-Spot's sources, run: {install} '.[{extras}]'"
