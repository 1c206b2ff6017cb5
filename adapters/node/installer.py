"""Installs and removes the services of the agent."""

import contextlib
import errno
import os
import shutil
import signal
import stat
import subprocess
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from fivespot.adapters.node.file_set import FileSet
from fivespot.adapters.node.files import exists, read_file, remove_file, remove_leftovers, staged_path
from fivespot.adapters.node.service import (
    AGENT_UNIT_PATH,
    CONFIG_PATH,
    FILES,
    NETWORK_HOOK,
    OWNER_FIRST_UNIT,
    PROGRAM_PATH,
    PROXY_FILE_PATH,
    has_network_manager,
)
from fivespot.adapters.node.state_files import write_state
from fivespot.adapters.node.stop_signals import STOP_SIGNALS
from fivespot.adapters.node.systemd import systemctl
from fivespot.adapters.node.waiting import write_keep
from fivespot.adapters.node.weights import OWNER_FIRST_STATE_FOLDER
from fivespot.core.agent.config.node_list import COPY_PATH
from fivespot.core.agent.install.network_hook import NETWORK_HOOK_SCRIPT
from fivespot.core.errors import FivespotError

_RUNTIME: Final = Path("/run/5spot")
_CONFIG_COPY_PATH: Final = Path(COPY_PATH)
_MODES: Final = {PROXY_FILE_PATH: 0o600, NETWORK_HOOK: 0o755}
_NO_PYTHON_EXIT_CODE: Final = 69
"""The exit status of agent/packaging/launcher.sh on a host without a Python that it may use."""
_TRIAL_SECONDS: Final = 120
"""Seconds in which a new archive has to print its version."""
_MOST_LINES: Final = 5


class Started(NamedTuple):
    """Why the installed services wait for a Python, and why `owner-first` does not run; empty if not."""

    wait_reason: str
    owner_first_problem: str


def install(
    program: bytes,
    config: bytes | None,
    unit: str,
    *,
    owner_first_unit: str | None,
    proxy: bytes = b"",
    may_wait: bool = False,
) -> Started:
    """Install and start the services, or bring them up to date. After a failure, the host is as before.

    A service is stopped while its files change, so it never runs with a part of them. If this call is killed,
    the next one completes the installation. It is no failure if only `owner-first` does not start: the owner
    needs the agent all the more.

    Args:
        program: the agent's executable: a static binary, or a Python archive.
        config: the content of `reclaim.toml`; None for an agent that follows its machine's spec.
        unit: the text of the agent's systemd unit.
        owner_first_unit: the text of the unit `owner-first`; None removes that service.
        proxy: the content of the file with the agent's proxy settings; empty for no such file.
        may_wait: whether a first installation succeeds on a host without a usable Python. The services then
            wait until a Python is installed.

    Raises:
        FivespotError: a file cannot be written, or the new agent does not start.
        KeyboardInterrupt: also for SIGTERM and SIGHUP.
    """
    unit_texts = {
        AGENT_UNIT_PATH: unit.encode(),
        OWNER_FIRST_UNIT: owner_first_unit.encode() if owner_first_unit else None,
    }
    hook = NETWORK_HOOK_SCRIPT.encode() if has_network_manager() else None
    changes = _changed_files(
        program, {**unit_texts, CONFIG_PATH: config, PROXY_FILE_PATH: proxy or None, NETWORK_HOOK: hook}
    )
    wanted_units = [path for path, text in unit_texts.items() if text]
    outdated_units = _units_to_restart(changes.keys())
    wait_reason = ""
    owner_first_problem = ""
    with _interruptible(), contextlib.closing(FileSet(changes)) as files:
        try:
            files.stage()
            is_archive = program.startswith(b"#!")
            if is_archive:
                path = staged_path(PROGRAM_PATH) if PROGRAM_PATH in changes else PROGRAM_PATH
                wait_reason = _try_archive(path, may_wait=may_wait and not exists(AGENT_UNIT_PATH))
        except OSError as error:
            raise FivespotError(f"{file_problem(error)}. Nothing was changed") from None
        states_before = {path: _unit_states(path) for path in unit_texts}
        try:
            _switch_installation(files, outdated_units, wanted_units, awaits_python=bool(wait_reason))
            if owner_first_unit:
                owner_first_problem = _start_owner_first(awaits_python=bool(wait_reason))
            _ignore_interrupts()  # the switch has succeeded, so a signal must not undo it
        except BaseException as error:
            _ignore_interrupts()  # a signal must not abort the rollback
            why = _failure_text(error)
            _roll_back_installation(files, outdated_units, states_before, why)
            if isinstance(error, OSError | FivespotError):
                raise FivespotError(f"{why}. The services and their files are as before") from None
            raise
    _delete_unused_state(keep_config_copy=config is None, owner_first=bool(owner_first_unit))
    return Started(wait_reason, owner_first_problem)


def _failure_text(error: BaseException) -> str:
    if isinstance(error, OSError):
        return file_problem(error)
    return str(error) or "interrupted"


def _units_to_restart(changed_files: Collection[Path]) -> list[Path]:
    # CONFIG_PATH is not listed: a running agent rereads it.
    files_read_at_start = {
        OWNER_FIRST_UNIT: {PROGRAM_PATH, OWNER_FIRST_UNIT},
        AGENT_UNIT_PATH: {PROGRAM_PATH, AGENT_UNIT_PATH, PROXY_FILE_PATH},
    }
    return [unit for unit, files in files_read_at_start.items() if files.intersection(changed_files)]


def uninstall() -> None:
    """Stop the agent's services, and delete their files. A second call changes nothing.

    When the service `owner-first` stops, it restores the cgroup weights that it has changed.

    Raises:
        FivespotError: systemd refuses.
        OSError: a file cannot be deleted.
    """
    _remove_service(OWNER_FIRST_UNIT)
    _remove_service(AGENT_UNIT_PATH)
    systemctl("daemon-reload")
    _delete_unused_state(keep_config_copy=False, owner_first=False)
    shutil.rmtree(_RUNTIME, ignore_errors=True)
    remove_file(CONFIG_PATH)
    remove_file(PROXY_FILE_PATH)
    remove_file(NETWORK_HOOK)
    with contextlib.suppress(OSError):
        # The folder may have other files, which stay.
        CONFIG_PATH.parent.rmdir()
    remove_file(PROGRAM_PATH)


def file_problem(error: OSError) -> str:
    """Return the message for a file that the host does not let us change, with the remedy."""
    remedies = {
        errno.ENOSPC: "free some space there",
        errno.EDQUOT: "free some space there",
        errno.EROFS: "make it writable, or use deploy/node-agent-pod",
    }
    return f"{error.filename}: {error.strerror}; {remedies.get(error.errno or 0, 'check it and its folder')}"


def unsafe_program_folder() -> Path | None:
    """Return a folder above the installed program that is unsafe; None if there is none.

    A folder is unsafe if a user other than root could replace the program through it, or if it is a home
    folder.
    """
    resolved_program = Path(os.path.realpath(PROGRAM_PATH.parent), PROGRAM_PATH.name)
    for folder in (*PROGRAM_PATH.parents, *resolved_program.parents):
        if exists(folder) and _is_unsafe(folder):
            return folder
    return None


def _is_unsafe(folder: Path) -> bool:
    status = folder.stat()
    others_may_write = status.st_mode & (stat.S_IWGRP | stat.S_IWOTH)
    is_sticky = status.st_mode & stat.S_ISVTX  # then users can replace only their own entries
    if others_may_write and not is_sticky:
        return True
    return status.st_uid != 0 or str(folder) in {"/home", "/root", "/var/home"}


def _changed_files(
    program: bytes, texts: Mapping[Path, bytes | None]
) -> dict[Path, tuple[bytes, int] | None]:
    """Return the files that differ from the host's. A file whose text is None must not exist."""
    changes: dict[Path, tuple[bytes, int] | None] = {}
    if not _is_installed(program):
        changes[PROGRAM_PATH] = program, 0o755
    for path, text in texts.items():
        if read_file(path) != text:
            changes[path] = None if text is None else (text, _MODES.get(path, 0o644))
    return changes


def _is_installed(program: bytes) -> bool:
    if read_file(PROGRAM_PATH) != program:
        return False
    # The right content is not enough: a link, or a file that belongs to a user, has to be replaced.
    status = PROGRAM_PATH.lstat()
    return status.st_uid == 0 and status.st_mode == stat.S_IFREG | 0o755


def _try_archive(path: Path, *, may_wait: bool) -> str:
    """Test the agent's Python archive before the installation changes anything.

    Return an empty text if it runs, and the launcher's message if the service will wait for a Python.
    """
    try:
        done = subprocess.run(  # noqa: S603 - our own program
            [path, "--version"], capture_output=True, env={}, timeout=_TRIAL_SECONDS, check=False
        )
    except subprocess.TimeoutExpired:
        raise FivespotError(
            f"the new agent has hung for {_TRIAL_SECONDS} seconds. Nothing was changed"
        ) from None
    if done.returncode == 0:
        return ""
    message = _error_summary(done.stderr)
    if done.returncode != _NO_PYTHON_EXIT_CODE:
        cause = message or f"exit status {done.returncode}"
        raise FivespotError(f"the new agent does not start on this host: {cause}. Nothing was changed")
    if may_wait:
        return message
    raise FivespotError(f"{message}. Nothing was changed")


def _error_summary(stderr: bytes) -> str:
    lines = stderr.decode(errors="replace").strip().splitlines()
    if b"Traceback" in stderr:
        relevant = lines[-1:]  # the exception
    else:
        # Keep several lines: the shell or the dynamic loader prints the cause before the launcher's message.
        distinct = list(dict.fromkeys(lines))
        relevant = distinct[-_MOST_LINES:]
    return "; ".join(line.removeprefix("Error: ") for line in relevant)


def _unit_states(unit: Path) -> set[str]:
    """Return a unit's ActiveState and UnitFileState in systemd, such as `{"active", "enabled"}`."""
    shown = systemctl("show", "--value", "--property=ActiveState,UnitFileState", unit.name, may_fail=True)
    return set(shown.split()) if exists(unit) else {"inactive", "disabled"}


def _switch_installation(
    files: FileSet, outdated_units: Sequence[Path], wanted_units: Sequence[Path], *, awaits_python: bool
) -> None:
    """Change to the new files, and start the agent."""
    for path in outdated_units:
        if path not in wanted_units and exists(path):
            systemctl("disable", path.name)
        systemctl("stop", path.name, may_fail=True)
    files.commit()
    systemctl("daemon-reload")
    _start(AGENT_UNIT_PATH, "the new agent", awaits_python=awaits_python)


def _start_owner_first(*, awaits_python: bool) -> str:
    """Return why the service does not start; empty if it does."""
    try:
        _start(OWNER_FIRST_UNIT, OWNER_FIRST_UNIT.name, awaits_python=awaits_python)
    except FivespotError as error:
        # systemd would try again each second, on the owner's processor.
        systemctl("disable", "--now", OWNER_FIRST_UNIT.name, may_fail=True)
        return str(error)
    return ""


def _start(unit: Path, subject: str, *, awaits_python: bool) -> None:
    """With `awaits_python`, do not wait: the service cannot become ready."""
    systemctl("enable", unit.name)
    try:
        # The units have Type=notify, so this fails if a program ends before it is ready.
        systemctl("start", *(["--no-block"] if awaits_python else []), unit.name)
    except FivespotError:
        raise FivespotError(f"{subject} does not start; `journalctl --unit {unit.name}` shows why") from None


def _roll_back_installation(
    files: FileSet, outdated: Sequence[Path], before: Mapping[Path, set[str]], why: str
) -> None:
    """Restore the files, and the states that the units had `before`. `why` is the cause of the failure."""
    previously_running = [path for path, states in before.items() if not states & {"inactive", "failed"}]
    for path, states in before.items():
        if path in outdated or path not in previously_running:
            systemctl("stop", path.name, may_fail=True)
            systemctl("reset-failed", path.name, may_fail=True)
        if "disabled" in states:
            systemctl("disable", path.name, may_fail=True)
    try:
        files.revert()
        systemctl("daemon-reload", may_fail=True)
        for path, states in before.items():
            if "enabled" in states:
                systemctl("enable", path.name, may_fail=True)
        if previously_running:
            systemctl("start", *(path.name for path in previously_running))
    except (OSError, FivespotError) as error:
        raise FivespotError(
            f"{why}. The previous agent does not run either, so this host is not protected: {error}"
        ) from None
    was_first_installation = not exists(AGENT_UNIT_PATH)
    if was_first_installation:
        _delete_unused_state(keep_config_copy=False, owner_first=False)
        shutil.rmtree(_RUNTIME, ignore_errors=True)


def _delete_unused_state(*, keep_config_copy: bool, owner_first: bool) -> None:
    """Delete what earlier installations have left, and the present one does not use.

    `keep_config_copy` is for an agent that gets its list of programs from its machine's spec.
    """
    if not keep_config_copy:
        with contextlib.suppress(OSError):
            write_state(_CONFIG_COPY_PATH, None)
    if not exists(AGENT_UNIT_PATH):
        with contextlib.suppress(OSError):
            write_keep(_CONFIG_COPY_PATH.parent, None)
            # The folder may have other files, which stay.
            _CONFIG_COPY_PATH.parent.rmdir()
    if not owner_first and exists(OWNER_FIRST_STATE_FOLDER):
        systemctl("reset-failed", OWNER_FIRST_UNIT.name, may_fail=True)
        with contextlib.suppress(OSError):
            # If `owner-first` could not restore the cgroup weights, the folder still has their original
            # values. Then `rmdir` fails, and the folder stays.
            OWNER_FIRST_STATE_FOLDER.rmdir()
    for path in FILES:
        with contextlib.suppress(OSError):
            remove_leftovers(path)


@contextlib.contextmanager
def _interruptible() -> Iterator[None]:
    """In the block, turn the first SIGINT, SIGTERM or SIGHUP into KeyboardInterrupt; ignore later ones."""

    def interrupt(*_: object) -> None:
        _ignore_interrupts()
        raise KeyboardInterrupt

    before = {number: signal.getsignal(number) for number in STOP_SIGNALS}
    try:
        for number, handler in before.items():
            # A signal that is ignored already stays so, such as SIGHUP under nohup.
            if handler != signal.SIG_IGN:
                signal.signal(number, interrupt)
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


def _ignore_interrupts() -> None:
    for number in STOP_SIGNALS:
        signal.signal(number, signal.SIG_IGN)


def _remove_service(unit: Path) -> None:
    if exists(unit):
        systemctl("disable", "--now", unit.name)
    else:
        # A service continues to run after its file is deleted.
        systemctl("stop", unit.name, may_fail=True)
    systemctl("reset-failed", unit.name, may_fail=True)
    remove_file(unit)
