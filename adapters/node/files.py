"""Files that processes share: replace one whole, so that no reader finds half, and notice a change.

If a file cannot be checked, `Path.exists` and its like raise before Python 3.14, and return False from then
on. So the caller chooses: `exists` and `file_mode` raise, `is_missing` assumes that the file is there, and
the functions of `os.path` assume that it is not.
"""

import errno
import os
from pathlib import Path


def read_file(path: Path) -> bytes | None:
    """Return the content of a file; None if it is not there."""
    try:
        return path.read_bytes()
    except FileNotFoundError:
        return None


def file_mode(path: str | Path) -> int:
    """Return a file's `st_mode`; 0 if it is not there. Raise OSError if it cannot be checked."""
    try:
        return Path(path).stat().st_mode
    except ValueError:  # no file can have this name
        return 0
    except OSError as error:
        if error.errno in (errno.ENOENT, errno.ENOTDIR, errno.ELOOP):
            return 0
        raise


def exists(path: str | Path) -> bool:
    """Whether a file is there. Raise OSError if it cannot be checked."""
    return file_mode(path) != 0


def is_missing(path: str | Path) -> bool:
    """Whether a file is known not to exist. In a folder that this user cannot read, it may exist."""
    try:
        return not exists(path)
    except OSError:
        return False


def replace_file(path: Path, content: bytes, mode: int = 0o644) -> None:
    """Write a file. A reader finds the old content or the new one, also after a power failure."""
    staged_path(path).unlink(missing_ok=True)
    try:
        stage_file(path, content, mode)
        staged_path(path).replace(path)
    except BaseException:
        staged_path(path).unlink(missing_ok=True)
        raise


def stage_file(path: Path, content: bytes, mode: int) -> None:
    """Write the next content of a file to `staged_path`, which must not exist."""
    with os.fdopen(os.open(staged_path(path), os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode), "wb") as file:
        os.fchmod(file.fileno(), mode)
        file.write(content)
        file.flush()
        os.fsync(file.fileno())


def remove_file(path: Path) -> None:
    """Delete a file, and the temporary files of a write that was killed."""
    remove_leftovers(path)
    _unlink(path)


def remove_leftovers(path: Path) -> None:
    """Delete the temporary files of a file."""
    _unlink(staged_path(path))
    _unlink(backup_path(path))


def _unlink(path: Path) -> None:
    # Check first: on a read-only file system, `unlink` raises an error even if the file does not exist.
    if os.path.lexists(path):
        path.unlink(missing_ok=True)


def staged_path(path: Path) -> Path:
    """Return the temporary file's path: always the same, so that a killed write's file is found again."""
    return path.with_name(f".{path.name}.new")


def backup_path(path: Path) -> Path:
    """Return where the old content of a file stays until a change has succeeded."""
    return path.with_name(f".{path.name}.old")


def file_stamp(path: str | Path) -> object:
    """Return a value that changes with a file, for comparison; None if the file is not there."""
    try:
        stat = Path(path).stat()
    except OSError:
        return None
    return stat.st_ino, stat.st_ctime_ns, stat.st_size
