"""Run a sandbox from its start to its end."""

import asyncio
import signal
import sys
import time
from datetime import datetime, timedelta
from pathlib import Path
from typing import Final

import attrs
import click

from fivespot.adapters.sandbox.virtual_time import IdleSelector, VirtualClock
from fivespot.adapters.sandbox.virtual_time import run as run_loop
from fivespot.cli.output import hours
from fivespot.cli.sandbox.controllers import Manifests, Sandbox, sandbox
from fivespot.cli.sandbox.phases import Phases
from fivespot.cli.sandbox.screen import Screen
from fivespot.cli.sandbox.story import Story, names_by_kind
from fivespot.core.instant import later
from fivespot.core.simulation.delays import Delays
from fivespot.core.simulation.deviations import deviations
from fivespot.core.simulation.run import Run, simulate
from fivespot.core.text import counted

_DAY: Final = timedelta(days=1)
_SPEED: Final = 600.0
_TOLERANCE: Final = timedelta(seconds=10)
_SHOWN: Final = 5
_DELAYS: Final = Delays()


@attrs.frozen(kw_only=True)
class Options:
    """The options of `5spot sandbox`.

    Attributes:
        start: the first instant.
        length: how much time passes; None for the default.
        speed: how much faster than real time the clock runs; None for the default.
        kubeconfig: the file to write; None for a temporary one.
    """

    start: datetime
    length: timedelta | None
    speed: float | None
    kubeconfig: Path | None


def run(options: Options, manifests: Manifests) -> int:
    """Run a sandbox, and return the exit status."""
    clock = VirtualClock(options.start)
    if sys.stdin.isatty() and sys.stdout.isatty():
        selector = IdleSelector(clock, options.speed or _SPEED)
        return run_loop(lambda: _shown(options, manifests, clock, selector), selector)
    return run_loop(lambda: _told(options, manifests, clock), IdleSelector(clock, options.speed))


async def _shown(options: Options, manifests: Manifests, clock: VirtualClock, selector: IdleSelector) -> int:
    """Show the live table until the user quits, or as long as wanted."""
    end = later(options.start, options.length) if options.length is not None else None
    async with sandbox(clock, manifests, options.kubeconfig, _DELAYS) as here:
        stop = _signalled()
        showing = asyncio.ensure_future(Screen(here, clock, selector, stop.set).run())
        try:
            await _until(clock, end, here, stop, showing)
        finally:
            showing.cancel()
            await asyncio.gather(showing, return_exceptions=True)
    click.echo("The sandbox has ended. Its cluster and its kubeconfig are gone.")
    return 0


async def _told(options: Options, manifests: Manifests, clock: VirtualClock) -> int:
    """Run a day, or as long as wanted, and print what happens."""
    begun, end = time.monotonic(), later(options.start, options.length or _DAY)
    expected = simulate(manifests.fleet, start=options.start, end=end, delays=_DELAYS)
    zones = {(story.kind, story.namespace, story.name): story.timezone for story in expected.providers}
    story = Story(
        {
            f"{machine.namespace}/{machine.name}": zones.get(machine.provider or ("", "", ""), "UTC")
            for machine in expected.machines
        }
    )
    phases = Phases(clock.now, story.add)
    async with sandbox(clock, manifests, options.kubeconfig, _DELAYS) as here:
        _introduce(here, options)
        phases.follow(here.cluster.server.world.store)
        stop = _signalled()
        printing = asyncio.ensure_future(story.run(clock))
        await _until(clock, end, here, stop, printing)
        printing.cancel()
    story.end()
    if stop.is_set():
        raise KeyboardInterrupt
    click.echo(_totals(expected, phases, time.monotonic() - begun))
    # With --speed, a user has time to change objects, so a deviation is no failure.
    return _judge(expected, phases) if options.speed is None else 0


def _introduce(here: Sandbox, options: Options) -> None:
    click.echo(
        "5-Spot's controllers run on a cluster in this process. Cluster API and the hosts are simulated."
    )
    if here.created:
        click.echo(f"Created what the manifests lack: {names_by_kind(here.created)}")
    if here.skipped:
        click.echo(f"The sandbox does not have these kinds, and skipped: {names_by_kind(here.skipped)}")
    if options.speed is not None or options.kubeconfig is not None:
        click.echo(f"In another terminal: kubectl --kubeconfig {here.kubeconfig} get sm -A -w")
    click.echo()
    sys.stdout.flush()


def _signalled() -> asyncio.Event:
    """Return an event that SIGINT (Ctrl-C), SIGTERM and SIGHUP (a closed terminal) set."""
    stop, loop = asyncio.Event(), asyncio.get_running_loop()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        loop.add_signal_handler(number, stop.set)
    return stop


async def _until(
    clock: VirtualClock,
    end: datetime | None,
    here: Sandbox,
    stop: asyncio.Event,
    *others: "asyncio.Future[None]",
) -> None:
    """Wait until the clock reaches the end, or `stop` is set.

    Raises:
        BaseException: a controller, or one of the others, has failed.
    """
    passing = [asyncio.ensure_future(clock.sleep_until(end))] if end is not None else []
    passing.append(asyncio.ensure_future(_set(stop)))
    await asyncio.wait((*passing, here.failed, *others), return_when=asyncio.FIRST_COMPLETED)
    for task in passing:
        task.cancel()
    for running in (here.failed, *others):
        if running.done():
            running.result()


async def _set(event: asyncio.Event) -> None:
    await event.wait()


def _totals(expected: Run, phases: Phases, seconds: float) -> str:
    active = phases.hours_active(expected.end)
    changes = sum(len(found) for found in phases.seen.values())
    return (
        f"\n{counted(len(expected.machines), 'machine')}: {hours(active)} in the cluster in total, "
        f"{counted(changes, 'change')}. It took {seconds:.0f} s."
    )


def _judge(expected: Run, phases: Phases) -> int:
    """Print the machines that did not do what their schedules say. Return the exit status."""
    settled = later(expected.start, _DELAYS.provision + _DELAYS.join + _TOLERANCE)
    found = deviations(expected, phases.seen, settled=settled, tolerance=_TOLERANCE)
    if not found:
        click.echo("Every machine did what its schedule says.")
        return 0
    for deviation in found[:_SHOWN]:
        click.echo(str(deviation), err=True)
    if len(found) > _SHOWN:
        click.echo(f"and {counted(len(found) - _SHOWN, 'more machine')}", err=True)
    return 1
