"""The user and the start time of a process, from psutil. It is optional: the single-file agent lacks it."""

from datetime import UTC, datetime
from importlib.util import find_spec
from typing import Final

import attrs

HAS_PSUTIL: Final = find_spec("psutil") is not None


@attrs.frozen
class Details:
    """The user of a process, and when it started."""

    user: str
    started: datetime


def details_of(pid: int, proc_root: str) -> Details | None:
    """Return the details of a process; None without psutil, or if the process has ended or is unreadable."""
    if not HAS_PSUTIL:
        return None
    import psutil  # noqa: PLC0415 - only `match` and `check` need it

    original_proc_root = psutil.PROCFS_PATH
    psutil.PROCFS_PATH = proc_root
    try:
        process = psutil.Process(pid)
        return Details(process.username(), datetime.fromtimestamp(int(process.create_time()), UTC))
    except (psutil.Error, OSError, ValueError, LookupError):
        return None
    finally:
        psutil.PROCFS_PATH = original_proc_root
