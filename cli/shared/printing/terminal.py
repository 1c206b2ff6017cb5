"""Terminal output: escape control characters from users and clusters, wrap lines, and show progress."""

import contextlib
import os
import sys
import threading
from collections.abc import Iterable, Iterator
from typing import Any, Final, NamedTuple, TextIO

lazy from rich.console import Console
lazy from rich.live import Live
lazy from rich.segment import Segment
lazy from rich.spinner import Spinner
lazy from rich.text import Text

from fivespot.adapters.streams import escaped_streams, lay_out, unescaped
from fivespot.core.texts.phrases import without_controls
lazy from fivespot.core.texts.folding import folded_comments, wrap_into_rows, wrapped_to_width

_PROGRESS_AFTER_SECONDS: Final = 2.0


class _Spinner(NamedTuple):
    text: str
    stop: threading.Event
    thread: threading.Thread


_spinners: Final[list[_Spinner]] = []
"""The present spinner, if there is one."""


@contextlib.contextmanager
def escaped_output() -> Iterator[None]:
    """Escape the control characters in standard output and standard error during the block.

    Text from a cluster or a file then cannot send commands to the terminal. Long lines on standard error are
    also wrapped, and a write to the terminal stops the spinner.
    """
    with escaped_streams(before_write=_stop_spinner_before_write):
        fold_lines(sys.stderr)
        yield


def terminal_width(stream: Any) -> int:
    """Return the columns of the terminal behind a stream; 0 for a pipe, or if the terminal does not say."""
    if stream is None or not stream.isatty():
        return 0
    if (given := os.environ.get("COLUMNS", "")).isdecimal():
        return int(given)
    try:
        return os.get_terminal_size(stream.fileno()).columns
    except OSError:
        return 0


def fold_lines(stream: Any, output: str = "text") -> None:
    """From now on, wrap long lines between words if `stream` is a terminal.

    `output` is the output format. Only text, tables and the comments of YAML are wrapped.
    """

    def layout(text: str) -> str:
        fold = folded_comments if output == "yaml" else wrapped_to_width
        width = terminal_width(stream)
        return fold(text, width) if width else text

    lay_out(stream, layout if output in ("text", "table", "yaml") and terminal_width(stream) else str)


def folded_text(text: Text, width: int) -> Text:
    """Return a rich `Text`, wrapped at `width` as by `fold_lines`. With width 0, return it unchanged."""
    if not width:
        return text
    return Text("\n").join(
        Text.assemble(row.before, line[row.start : row.end], row.after, style=line.style)
        for line in text.split(allow_blank=True)
        for row in wrap_into_rows(line.plain, width)
    )


def _stop_spinner_before_write(stream: TextIO) -> None:
    if _spinners and stream.isatty():
        _stop_spinner()


def console(*, stderr: bool = False, **options: Any) -> Console:
    """Return a Console of rich that reads no markup, and drops control characters from text.

    Text from users and clusters then cannot restyle the output, or send commands to the terminal.
    """

    class Cleaning(Console):
        def render(self, renderable: Any, options: Any = None) -> Iterable[Segment]:
            for part in super().render(renderable, options):
                # A `control` part is rich's own terminal command, and stays. In other parts, the characters
                # are dropped and not escaped: rich has laid out its columns as if they had no width.
                yield part if part.control else Segment(without_controls(part.text), part.style)

        def on_broken_pipe(self) -> None:
            # rich would exit with status 1, but the command has to choose its exit status.
            raise BrokenPipeError

    options.setdefault("file", unescaped(sys.stderr if stderr else sys.stdout))
    return Cleaning(markup=False, emoji=False, highlight=False, **options)


@contextlib.contextmanager
def progress(doing: str, *, after_seconds: float = _PROGRESS_AFTER_SECONDS) -> Iterator[None]:
    """Show a spinner with the text `doing` if the block takes long and standard error is a terminal.

    Any other output to the terminal stops the spinner.
    """
    already_spins = bool(_spinners)
    if already_spins or not sys.stderr or not sys.stderr.isatty():
        yield
        return
    _start_spinner(doing, after_seconds)
    try:
        yield
    finally:
        _stop_spinner()


@contextlib.contextmanager
def without_progress() -> Iterator[None]:
    """Hide the spinner during the block, because another program may use the terminal."""
    paused = [spinner.text for spinner in _spinners]
    _stop_spinner()
    yield
    for doing in paused:
        _start_spinner(doing, _PROGRESS_AFTER_SECONDS)


def _start_spinner(doing: str, after_seconds: float) -> None:
    done = threading.Event()
    thread = threading.Thread(target=_spin, args=(doing, after_seconds, done), daemon=True)
    thread.start()
    _spinners.append(_Spinner(text=doing, stop=done, thread=thread))


def _stop_spinner() -> None:
    """Stop the spinner, if there is one, and wait until its thread has erased it from the terminal."""
    if _spinners:
        spinner = _spinners.pop()
        spinner.stop.set()
        spinner.thread.join()


def _spin(doing: str, after_seconds: float, done: threading.Event) -> None:
    """Wait `after_seconds`, so that a quick command shows nothing; then spin until `done` is set."""
    if done.wait(after_seconds):
        return

    spinner = Spinner("dots", Text(doing))
    stderr_console = console(stderr=True)
    with Live(spinner, console=stderr_console, transient=True, redirect_stdout=False, redirect_stderr=False):
        done.wait()
