"""Standard output and error of both commands.

Control characters are escaped, so that no text from a cluster or a file can control the terminal.
Standard error is the log of our services. It drops what it cannot write, so that a full disk or a closed pipe
stops no work.
"""

import contextlib
import io
import os
import sys
from collections.abc import Callable, Iterable, Iterator
from typing import Any, BinaryIO, TextIO

from fivespot.core.texts.phrases import escape_controls


class _Escaping:
    """A stream that writes control characters as visible text, before it applies `layout` and `style`."""

    # With another value, click would write to the buffer below this stream.
    encoding = "utf-8"

    def __init__(self, stream: TextIO, before_write: Callable[[TextIO], None]) -> None:
        self._before_write = before_write
        self.stream = stream
        self.layout: Callable[[str], str] = str
        self.style: Callable[[str], str] = str

    def write(self, text: str) -> int:
        shown = self.layout(escape_controls(text))
        if shown:
            self._before_write(self.stream)
            self.stream.write(self.style(shown))
        return len(text)  # of the original text, as callers of a stream expect

    def writelines(self, lines: Iterable[str]) -> None:
        for line in lines:
            self.write(line)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.stream, name)


class _Lossy(io.RawIOBase):
    """Writes to `file`, and reports a failed write as done.

    It sits below the buffer, which would keep the failed bytes, and then change the exit status to 120.
    """

    def __init__(self, file: BinaryIO) -> None:
        self._file = file

    def write(self, data: Any) -> int:
        try:
            return self._file.write(data) or len(data)  # a full pipe that must not block gives None
        except OSError:
            return len(data)

    def writable(self) -> bool:
        return True

    def isatty(self) -> bool:
        return self._file.isatty()

    def fileno(self) -> int:
        return self._file.fileno()


def _lossy(errors: Any) -> Any:
    if errors is None:  # the shell has closed it
        return open(os.devnull, "w", encoding="utf-8", errors="backslashreplace")  # noqa: PTH123
    is_ours = errors is sys.__stderr__
    if not is_ours:
        return errors  # the stream of a program that calls ours
    file = getattr(errors.buffer, "raw", errors.buffer)  # `python -u` has no buffer
    buffer = io.BufferedWriter(_Lossy(file))
    return io.TextIOWrapper(buffer, errors.encoding, errors.errors, line_buffering=True)


@contextlib.contextmanager
def escaped_streams(before_write: Callable[[TextIO], None] = lambda _: None) -> Iterator[None]:
    """Escape the control characters in standard output and standard error during the block.

    `before_write` runs before each write, for example to clear a spinner.
    """
    before = sys.stdout, sys.stderr
    # The output is None if the shell has closed it.
    sys.stdout = sys.stdout and _Escaping(sys.stdout, before_write)
    sys.stderr = _Escaping(_lossy(sys.stderr), before_write)
    try:
        yield
    finally:
        sys.stdout, sys.stderr = before


def drop_output() -> None:
    """Redirect standard output to /dev/null, so that Python's flush at exit does not fail again.

    Call this after a write has failed, for example because the reader of a pipe has ended.
    """
    os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def lay_out(stream: Any, layout: Callable[[str], str]) -> None:
    """Apply `layout` to each text for a stream of `escaped_streams`, until the end of that block.

    A layout rearranges the text, for example by folding long lines. Other streams are not changed.
    """
    if isinstance(stream, _Escaping):
        stream.layout = layout


@contextlib.contextmanager
def styled(stream: Any, style: Callable[[str], str]) -> Iterator[None]:
    """During the block, let `style` add colours to each text for a stream of `escaped_streams`."""
    if not isinstance(stream, _Escaping):
        yield
        return
    stream.style = style
    try:
        yield
    finally:
        stream.style = str


def unescaped(stream: Any) -> TextIO:
    """Return the stream below `escaped_streams`, for a writer that adds colours and cleans its own text."""
    below: TextIO = stream.stream if isinstance(stream, _Escaping) else stream
    return below
