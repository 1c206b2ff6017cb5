"""The agent as a systemd service of this host."""

import contextlib
import os
import shutil
from pathlib import Path
from typing import Final

from fivespot.adapters.node.files import read_file, remove_file, replace_file
from fivespot.adapters.node.systemd import systemctl
from fivespot.adapters.node.weights import STATE
from fivespot.core.agent import units
from fivespot.core.agent.config import DEFAULT_PATH
from fivespot.core.errors import FivespotError

UNIT_NAME: Final = "5spot-reclaim-agent.service"
"""The agent of finos/5-spot has the same name, so that ours replaces it."""
PROGRAM: Final = Path(units.PROGRAM)
UNIT: Final = Path("/etc/systemd/system") / UNIT_NAME
OWNER_FIRST_UNIT: Final = UNIT.with_name("5spot-owner-first.service")
CONFIG: Final = Path(DEFAULT_PATH)
PROXY: Final = Path(units.PROXY_FILE)
_RUNTIME: Final = Path("/run/5spot")
FILES: Final = (PROGRAM, UNIT, OWNER_FIRST_UNIT, CONFIG, PROXY)


def require_systemd() -> None:
    """Raise FivespotError if this host does not run systemd."""
    if not Path("/run/systemd/system").is_dir():
        raise FivespotError(
            "this host does not run systemd, so the agent cannot be a service; "
            "use deploy/node-agent-pod, or start `5spot-agent run` in another way"
        )


def install(program: bytes, config: bytes, unit: str, *, owner_first: bool, proxy: bytes = b"") -> None:
    """Install and start the services, or bring them up to date.

    A service is stopped while its files change, so it never runs with a part of them. If this call is killed,
    the next one completes the installation.

    Raises:
        FivespotError: systemd refuses.
        OSError: a file cannot be written.
    """
    wanted = {UNIT: unit.encode()} | ({OWNER_FIRST_UNIT: units.OWNER_FIRST.encode()} if owner_first else {})
    is_new = read_file(PROGRAM) != program
    outdated = [path for path, text in wanted.items() if is_new or read_file(path) != text]
    is_new_proxy = (read_file(PROXY) or b"") != proxy
    for path in sorted({*outdated, UNIT} if is_new_proxy else outdated, reverse=True):
        systemctl("stop", path.name, may_fail=True)
    if not proxy:
        remove_file(PROXY)
    elif is_new_proxy:
        _write(PROXY, proxy, 0o600)
    if is_new or not os.access(PROGRAM, os.X_OK):
        _write(PROGRAM, program, 0o755)
    for path in outdated:
        _write(path, wanted[path])
    # A running agent reads a new configuration by itself.
    if read_file(CONFIG) != config:
        _write(CONFIG, config)
    if not owner_first and OWNER_FIRST_UNIT.exists():
        _remove_owner_first()
    systemctl("daemon-reload")
    systemctl("enable", "--now", *(path.name for path in wanted))


def is_running(root: str, *, owner_first: bool) -> bool:
    """Whether the services run on the host with this root folder, and start at its next boot."""
    names = [UNIT_NAME, OWNER_FIRST_UNIT.name] if owner_first else [UNIT_NAME]
    states = systemctl(
        "show", "--value", "--property=ActiveState,UnitFileState", *names, may_fail=True, root=root
    )
    return set(states.split()) == {"active", "enabled"}


def installed_unit(root: str) -> str:
    """Return the text of the agent's unit on the host with this root folder; empty if there is none."""
    return (read_file(Path(root, UNIT.relative_to("/"))) or b"").decode(errors="replace")


def own_unit() -> str:
    """Return the text of the agent's unit if this process runs in it; else an empty text."""
    return installed_unit("/") if UNIT_NAME.encode() in (read_file(Path("/proc/self/cgroup")) or b"") else ""


def uninstall() -> None:
    """Stop the services, which restores the weights, and delete their files. A second call does nothing.

    Raises:
        FivespotError: systemd refuses.
        OSError: a file cannot be deleted.
    """
    _remove_owner_first()
    _remove(UNIT)
    systemctl("daemon-reload")
    shutil.rmtree(_RUNTIME, ignore_errors=True)
    remove_file(CONFIG)
    remove_file(PROXY)
    with contextlib.suppress(OSError):
        # The folder may have other files, which stay.
        CONFIG.parent.rmdir()
    remove_file(PROGRAM)


def _write(path: Path, content: bytes, mode: int = 0o644) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    replace_file(path, content, mode)


def _remove_owner_first() -> None:
    _remove(OWNER_FIRST_UNIT)
    with contextlib.suppress(OSError):
        # After a failed restore, the folder has the original weights, and stays.
        STATE.rmdir()


def _remove(unit: Path) -> None:
    if unit.exists():
        systemctl("disable", "--now", unit.name)
    else:
        # A service continues to run after its file is deleted.
        systemctl("stop", unit.name, may_fail=True)
    systemctl("reset-failed", unit.name, may_fail=True)
    remove_file(unit)
