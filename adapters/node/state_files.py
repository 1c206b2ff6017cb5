"""Reads and writes the files in which the agent's services keep their state. No damage stops a service."""

import os
import stat
import sys
from collections.abc import Callable
from datetime import datetime
from pathlib import Path
from typing import Final, TypeVar

import attrs

from fivespot.adapters.node.files import backup_path, file_stamp, remove_file, replace_file, staged_path
from fivespot.core.times.instant import parse_instant

_T = TypeVar("_T")
DAMAGED_CONTENT_ERRORS: Final = (ValueError, LookupError, TypeError, OverflowError, RecursionError)
"""What a parser may raise."""
_MOST_SECONDS: Final = 10**9
_YEARS: Final = range(1970, 9000)
"""Arithmetic with larger values would overflow."""


@attrs.define
class DamageLog:
    """Reports each damaged file once, and again after it has changed. A service sets `write` to its log."""

    write: Callable[[str], object] = lambda text: sys.stderr.write(f"Warning: {text}\n")
    _reported: dict[Path, object] = attrs.field(factory=dict)

    def report(self, path: Path, why: str, loss: str) -> None:
        """Log a damaged file, once until the file changes. `loss` is the consequence for the user."""
        stamp = file_stamp(path)
        if path not in self._reported or self._reported[path] != stamp:
            self._reported[path] = stamp
            self.write(f"{path} is damaged: {why}; {loss}")


DAMAGE_LOG: Final = DamageLog()


def read_state(path: Path, parse: Callable[[bytes], _T], loss: str, most: int = 2**16) -> _T | None:
    """Return the parsed content of a state file; None if it is missing or damaged. Damage is logged.

    Args:
        path: the file to read.
        parse: parses the content, and raises one of `DAMAGED_CONTENT_ERRORS` for a damaged file.
        loss: what the damage means for the user.
        most: the size limit in bytes.
    """
    try:
        # A FIFO would wait for a writer.
        descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
        try:
            status = os.fstat(descriptor)
            if stat.S_ISREG(status.st_mode) and status.st_size <= most:
                return parse(os.read(descriptor, status.st_size))
        finally:
            os.close(descriptor)
        why = "it is too large" if stat.S_ISREG(status.st_mode) else "it is no regular file"
    except (FileNotFoundError, NotADirectoryError):
        return None
    except OSError as error:
        why = f"it cannot be read ({error.strerror})"
    except DAMAGED_CONTENT_ERRORS:
        why = "its content is invalid"
    DAMAGE_LOG.report(path, why, loss)
    return None


def write_state(path: Path, content: bytes | None, mode: int = 0o644) -> bool:
    """Replace a file, or delete it if `content` is None. Return whether that was possible.

    The result is False if a folder that cannot be deleted, as when it has files, is at the path of the
    file or of one of its temporary files.

    Raises:
        OSError: the write has failed for another reason.
    """
    if not all(map(_make_room_for_file, (path, staged_path(path), backup_path(path)))):
        return False
    if content is None:
        remove_file(path)
    else:
        replace_file(path, content, mode)
    return True


def _make_room_for_file(path: Path) -> bool:
    """Delete an empty folder at this path, and return whether a file can take the place."""
    if os.path.isdir(path) and not os.path.islink(path):
        try:
            path.rmdir()
        except OSError:
            DAMAGE_LOG.report(path, "it is a folder", "nothing is stored there until you delete it")
            return False
    return True


def set_flag_file(path: Path, *, on: bool) -> None:
    """Create or delete an empty file that serves as a flag. Only a regular file counts as a set flag."""
    if not on:
        write_state(path, None)
    elif not os.path.isfile(path):
        write_state(path, b"")


def require_type(value: object, kind: type[_T]) -> _T:
    """Return a value from a state file if its type is exactly `kind`; else raise TypeError."""
    if type(value) is not kind:
        raise TypeError(kind)
    return value


def stored_seconds(value: object) -> float:
    """Return a stored number of seconds, or raise ValueError."""
    if not (isinstance(value, int | float) and 0 <= value <= _MOST_SECONDS):
        raise ValueError(value)
    return value


def stored_instant(value: object) -> datetime:
    """Return a stored instant, or raise ValueError or TypeError."""
    instant = parse_instant(require_type(value, str))
    if instant.year not in _YEARS:
        raise ValueError(value)
    return instant
