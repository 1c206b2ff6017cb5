"""Files of fake processes whose reads hang: a pipe without a writer blocks its reader."""

import os
from contextlib import suppress
from pathlib import Path


def hang(file: Path) -> None:
    """Replace a file with a pipe, in one step."""
    os.mkfifo(pipe := file.with_name("pipe"))
    pipe.replace(file)


def release(pipe: Path) -> None:
    """Let the reads that wait now return nothing."""
    with suppress(OSError):  # there is no reader
        os.close(os.open(pipe, os.O_WRONLY | os.O_NONBLOCK))
