"""Files that processes share: replace one whole, so that no reader finds half, and notice a change."""

import os
from pathlib import Path


def read_file(path: Path) -> bytes | None:
    """Return the content of a file; None if it is not there."""
    try:
        return path.read_bytes()
    except FileNotFoundError:
        return None


def replace_file(path: Path, content: bytes, mode: int = 0o644) -> None:
    """Write a file. A reader finds the old content or the new one, also after a power failure."""
    beside = _beside(path)
    beside.unlink(missing_ok=True)
    try:
        with beside.open("wb") as file:
            os.fchmod(file.fileno(), mode)
            file.write(content)
            file.flush()
            os.fsync(file.fileno())
        beside.replace(path)
    except BaseException:
        beside.unlink(missing_ok=True)
        raise


def remove_file(path: Path) -> None:
    """Delete a file, and the temporary file of a write that was killed."""
    _beside(path).unlink(missing_ok=True)
    path.unlink(missing_ok=True)


def _beside(path: Path) -> Path:
    """Return the temporary file's path: always the same, so that a killed write's file is found again."""
    return path.with_name(f".{path.name}.new")


def file_stamp(path: str | Path) -> object:
    """Return a value that changes with a file, for comparison; None if the file is not there."""
    try:
        stat = Path(path).stat()
    except OSError:
        return None
    return stat.st_ino, stat.st_ctime_ns, stat.st_size
