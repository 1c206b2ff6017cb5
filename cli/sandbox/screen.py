"""The live table on a terminal, and its keys."""

import asyncio
import contextlib
import logging
import os
import sys
import termios
import tty
from collections.abc import Awaitable, Callable, Iterator, Mapping
from typing import Final

from rich.live import Live

from fivespot.adapters.apiserver.store import Revision
from fivespot.adapters.kube.runtime.watch_state import Key
from fivespot.adapters.sandbox.virtual_time import IdleSelector, VirtualClock
from fivespot.adapters.sandbox.workloads import EVENTS
from fivespot.cli.sandbox.actions import Actions
from fivespot.cli.sandbox.controllers import Sandbox
from fivespot.cli.sandbox.table import View
from fivespot.cli.terminal import console
from fivespot.core.errors import FivespotError

_FRAME_SECONDS: Final = 0.25
_SPEEDS: Final = (1.0, 10.0, 60.0, 600.0, 3600.0)
_UP = b"\x1b[A"
_DOWN = b"\x1b[B"


class Screen:
    """Shows the live table of a sandbox, and handles key presses.

    Args:
        here: the sandbox.
        clock: its clock.
        selector: advances the clock at some speed.
        quit_: called when the user quits.
        timezones: the time zone of each machine of the manifests, by `namespace/name`.
    """

    def __init__(
        self,
        here: Sandbox,
        clock: VirtualClock,
        selector: IdleSelector,
        quit_: Callable[[], None],
        timezones: Mapping[str, str],
    ) -> None:
        """Prepare the live table of the sandbox `here`, and bind keyboard keys to actions on a machine.

        `selector` sets the speed of the simulated `clock`. `quit_` is called when the user presses q.
        `timezones` has the zone of each machine, by `namespace/name`.
        """
        self._clock = clock
        self._selector = selector
        self._quit = quit_
        self._speed = selector.speed or 1.0
        self._store = here.cluster.server.world.store
        self._view = View(self._store, here.kubeconfig, self._speed, timezones)
        self.actions = Actions(here.gateway, clock)
        self._doing: set[asyncio.Task[None]] = set()
        self._on_machine: dict[bytes, Callable[[Key], Awaitable[str]]] = {
            b"j": self.actions.start_program,
            b"r": self.actions.release,
            b"k": self.actions.switch,
            b"b": self.actions.break_provider,
        }

    async def run(self) -> None:
        """Redraw the live table, with Events and warnings below it, and handle keys, until cancelled."""
        screen = console()
        quiet = self._store.listen(self._changed)
        with (
            _warnings(self.report),
            _single_keys(self._pressed),
            Live(console=screen, screen=True, auto_refresh=False) as live,
        ):
            try:
                while True:
                    live.update(self._view.render(self._clock.now(), *screen.size), refresh=True)
                    await asyncio.sleep(_FRAME_SECONDS)
            finally:
                quiet()

    def report(self, text: str) -> None:
        """Add a line below the table."""
        self._view.told.append(f"{self._clock.now():%H:%M}  {text}")

    def _changed(self, change: Revision) -> None:
        """If the changed object is an Event, show it below the table."""
        if change.resource == EVENTS and change.new is not None:
            regarding = change.new.get("regarding") or {}
            note = change.new.get("note") or ""
            self.report(f"{regarding.get('name')} {change.new.get('reason')}: {note}")

    def _pressed(self, key: bytes) -> None:
        """Handle a key press: quit, select a row, pause, change the speed, or act on the selected machine.

        An action sends API requests, so it runs as a task. `_doing` keeps that task from being garbage
        collected.
        """
        if key == b"q":
            self._quit()
        elif key in (_UP, _DOWN):
            self._view.select(1 if key == _DOWN else -1)
        elif key == b" ":
            self._run_at(0.0 if self._view.speed else self._speed)
        elif key in (b"+", b"-"):
            place = min(range(len(_SPEEDS)), key=lambda place: abs(_SPEEDS[place] - self._speed))
            self._speed = _SPEEDS[max(0, min(place + (1 if key == b"+" else -1), len(_SPEEDS) - 1))]
            self._run_at(self._speed)
        elif (action := self._on_machine.get(key)) is not None and (machine := self._view.key()) is not None:
            task = asyncio.ensure_future(self._do(action, machine))
            self._doing.add(task)
            task.add_done_callback(self._doing.discard)

    def _run_at(self, speed: float) -> None:
        """Run the simulated clock at `speed` times real time, and show that in the heading. 0 pauses it."""
        self._view.speed = speed
        self._selector.set_speed(speed)

    async def _do(self, action: Callable[[Key], Awaitable[str]], machine: Key) -> None:
        """Run the action of a key press on a machine, and show its result or its error below the table."""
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
        """Pass each waiting key press to `pressed`. An arrow key is an escape sequence of three bytes."""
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


@contextlib.contextmanager
def _warnings(tell: Callable[[str], None]) -> Iterator[None]:
    """During the block, pass logged warnings to `tell`. On standard error, they would destroy the table."""

    class Handler(logging.Handler):
        def emit(self, record: logging.LogRecord) -> None:
            tell(record.getMessage())

    handler = Handler(logging.WARNING)
    logging.getLogger().addHandler(handler)
    try:
        yield
    finally:
        logging.getLogger().removeHandler(handler)
