"""The live table on a terminal, and its keys."""

import asyncio
import contextlib
import os
import sys
import termios
import tty
from collections.abc import Awaitable, Callable, Iterator, Mapping
from typing import Final

from rich.console import Console
from rich.control import Control
from rich.segment import Segment, Segments

from fivespot.adapters.kube.runtime.watch_state import Key
from fivespot.cli.sandbox.actions import Actions
from fivespot.cli.sandbox.apiserver.store import Revision
from fivespot.cli.sandbox.controllers import Sandbox
from fivespot.cli.sandbox.local_cluster.virtual_time import IdleSelector, VirtualClock
from fivespot.cli.sandbox.local_cluster.workloads import EVENTS
from fivespot.cli.sandbox.logged_warnings import redirected_warnings
from fivespot.cli.sandbox.table import View
from fivespot.cli.shared.printing.terminal import console
from fivespot.core.errors import FivespotError

_FRAME_SECONDS: Final = 0.25
_SPEEDS: Final = (1.0, 10.0, 60.0, 600.0, 3600.0)
_UP = b"\x1b[A"
_DOWN = b"\x1b[B"


class Screen:
    """Shows the live table of a sandbox, and handles key presses. `View` describes `timezones`."""

    def __init__(
        self,
        sandbox: Sandbox,
        clock: VirtualClock,
        selector: IdleSelector,
        quit_: Callable[[], None],
        timezones: Mapping[str, str],
    ) -> None:
        self._clock = clock
        self._selector = selector
        self._quit = quit_
        self._speed = selector.speed or 1.0
        self._store = sandbox.cluster.server.world.store
        self._view = View(self._store, sandbox.kubeconfig, self._speed, timezones)
        self._drawn: list[list[Segment]] = []
        self.actions = Actions(sandbox.gateway, clock)
        self._action_tasks: set[asyncio.Task[None]] = set()
        self._action_by_key: dict[bytes, Callable[[Key], Awaitable[str]]] = {
            b"j": self.actions.start_program,
            b"r": self.actions.release,
            b"k": self.actions.toggle_kill_switch,
            b"b": self.actions.break_provider,
        }

    async def run(self) -> None:
        """Redraw the live table, with Events and warnings below it, and handle keys, until cancelled."""
        screen = console()
        unsubscribe = self._store.listen(self._on_store_change)
        with (
            # On standard error, a warning would destroy the table.
            redirected_warnings(self.report, tracebacks=False),
            _single_keys(self._on_key),
            screen.screen(),
        ):
            try:
                while True:
                    self._draw(screen)
                    await asyncio.sleep(_FRAME_SECONDS)
            finally:
                unsubscribe()

    def report(self, text: str) -> None:
        """Add a line below the table."""
        self._view.recent_events.append(f"{self._clock.now():%H:%M}  {text}")

    def _draw(self, screen: Console) -> None:
        """Write only the rows that have changed: a terminal may drop the selection in a rewritten row."""
        width, height = screen.size
        view = self._view.render(self._clock.now(), width, height)
        rows = screen.render_lines(view, screen.options.update_dimensions(width, height))
        with screen:  # one write for the whole frame
            for number, row in enumerate(rows):
                if len(rows) != len(self._drawn) or row != self._drawn[number]:
                    screen.control(Control.move_to(0, number))
                    screen.print(Segments(row), end="")
        self._drawn = rows

    def _on_store_change(self, change: Revision) -> None:
        if change.resource == EVENTS and change.new is not None:
            regarding = change.new.get("regarding") or {}
            note = change.new.get("note") or ""
            self.report(f"{regarding.get('name')} {change.new.get('reason')}: {note}")

    def _on_key(self, key: bytes) -> None:
        self._drawn = []  # any key repairs a screen on which another program has written
        if key == b"q":
            self._quit()
        elif key in (_UP, _DOWN):
            self._view.select(1 if key == _DOWN else -1)
        elif key == b" ":
            self._run_at(0.0 if self._view.speed else self._speed)
        elif key in (b"+", b"-"):
            self._step_speed(1 if key == b"+" else -1)
        elif key in self._action_by_key:
            self._start_action(self._action_by_key[key])

    def _step_speed(self, steps: int) -> None:
        nearest = min(range(len(_SPEEDS)), key=lambda index: abs(_SPEEDS[index] - self._speed))
        self._speed = _SPEEDS[max(0, min(nearest + steps, len(_SPEEDS) - 1))]
        self._run_at(self._speed)

    def _start_action(self, action: Callable[[Key], Awaitable[str]]) -> None:
        machine = self._view.key()
        if machine is None:
            return
        task = asyncio.ensure_future(self._run_action(action, machine))
        # The reference keeps the task from being garbage collected.
        self._action_tasks.add(task)
        task.add_done_callback(self._action_tasks.discard)

    def _run_at(self, speed: float) -> None:
        self._view.speed = speed
        self._selector.set_speed(speed)

    async def _run_action(self, action: Callable[[Key], Awaitable[str]], machine: Key) -> None:
        try:
            self.report(await action(machine))
        except FivespotError as error:
            self.report(str(error))


@contextlib.contextmanager
def _single_keys(pressed: Callable[[bytes], None]) -> Iterator[None]:
    """During the block, call `pressed` for each key press at once, without waiting for the Enter key."""
    keyboard = sys.stdin.fileno()
    loop = asyncio.get_running_loop()
    before = termios.tcgetattr(keyboard)

    def read() -> None:
        """An arrow key is an escape sequence of three bytes."""
        data = os.read(keyboard, 64)
        while data:
            length = len(_UP) if data.startswith(b"\x1b[") else 1
            pressed(data[:length])
            data = data[length:]

    tty.setcbreak(keyboard)
    loop.add_reader(keyboard, read)
    try:
        yield
    finally:
        loop.remove_reader(keyboard)
        termios.tcsetattr(keyboard, termios.TCSADRAIN, before)
