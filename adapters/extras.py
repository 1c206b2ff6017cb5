"""How to add an optional package to this installation of 5-Spot."""

import os
import shlex
import sys
from importlib.util import find_spec
from pathlib import Path
from typing import Final

_MODULES: Final = {"agent": "psutil", "exchanges": "exchange_calendars", "ical": "recurring_ical_events"}
"""Each extra, and a module that shows that it is installed."""
_INSTALL_COMMANDS: Final = {
    "pipx_metadata.json": f"pipx install --force --python python3.{sys.version_info.minor}",
    "uv-receipt.toml": "uv tool install --reinstall",
}
"""pipx and uv mark their environments with these files. A plain `pip install` does not reach them."""


def how_to_install(extra: str) -> str:
    """Return advice with the command that adds an extra, and keeps the installer and an editable checkout.

    The command also names the installed extras, because uv removes the extras that are not named. It is the
    end of the advice, so add no full stop.
    """
    install = _install_command()
    if install is None:
        return (
            f"use another installation, with the extra `{extra}`, because this one cannot add packages; "
            "see docs/installing.md#install-the-cli"
        )
    extras = ",".join(name for name, module in _MODULES.items() if name == extra or find_spec(module))
    checkout = Path(__file__).resolve().parents[1]
    if os.path.exists(checkout / "pyproject.toml"):
        return f"run: {install} --editable {shlex.quote(f'{checkout}[{extras}]')}"
    return f"in the folder of 5-Spot's sources, run: {install} '.[{extras}]'"


def _install_command() -> str | None:
    """Return None if no installer reaches this Python, as in the image and in the agent's single file."""
    for marker, command in _INSTALL_COMMANDS.items():
        if os.path.exists(Path(sys.prefix, marker)):
            return command
    # The `pip` of the shell may belong to another Python.
    python = shlex.quote(sys.executable)
    if find_spec("pip"):
        return f"{python} -m pip install"
    settings = Path(sys.prefix, "pyvenv.cfg")
    if os.path.exists(settings) and b"\nuv = " in settings.read_bytes():
        return f"uv pip install --python {python}"
    return None
