"""Run a sandbox from its start to its end."""

import asyncio
import sys
import time
from collections.abc import Awaitable
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any, Final

import attrs
import click

from fivespot.adapters.node.stop_signals import STOP_SIGNALS
from fivespot.cli.sandbox.actions import Actions
from fivespot.cli.sandbox.controllers import Manifests, Sandbox, sandbox
from fivespot.cli.sandbox.demo import play
from fivespot.cli.sandbox.local_cluster.virtual_time import IdleSelector, VirtualClock
from fivespot.cli.sandbox.local_cluster.virtual_time import run as run_loop
from fivespot.cli.sandbox.logged_warnings import redirected_warnings
from fivespot.cli.sandbox.paste import agent_command, export_command
from fivespot.cli.sandbox.phases import Phases
from fivespot.cli.sandbox.screen import Screen
from fivespot.cli.sandbox.story import Story, names_by_kind
from fivespot.cli.shared.printing.output import hours
from fivespot.cli.shared.printing.remarks import echo_remark
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.linting.k0s_reset import grouped_reset_remarks
from fivespot.core.library.simulation.delays import Delays
from fivespot.core.library.simulation.deviations import deviations
from fivespot.core.library.simulation.results import Run
from fivespot.core.library.simulation.run import simulate
from fivespot.core.library.simulation.schedules import Providers
from fivespot.core.library.simulation.script.events import ScriptEvent
from fivespot.core.public.remarks import info, warning
from fivespot.core.texts.phrases import count_with_noun
from fivespot.core.times.instant import add_clamped

_DAY: Final = timedelta(days=1)
_SPEED: Final = 600.0
_TOLERANCE: Final = timedelta(seconds=10)
_MAX_DEVIATIONS: Final = 5
_DELAYS: Final = Delays()


@attrs.frozen(kw_only=True)
class SandboxOptions:
    """The options of `5spot sandbox`.

    Attributes:
        length: how much time passes; None for the default.
        speed: how much faster than real time the clock runs; None for the default.
        kubeconfig: the file to write; None for a temporary one.
        script: the scripted events, such as reclaims.
    """

    start: datetime
    length: timedelta | None
    speed: float | None
    kubeconfig: Path | None
    script: tuple[ScriptEvent, ...] = ()


def run(options: SandboxOptions, manifests: Manifests) -> int:
    """Run a sandbox, and return the exit status.

    On a terminal, it shows the live table. Otherwise it prints the changes as lines, and without `--speed`
    the simulated clock jumps from one event to the next.
    """
    clock = VirtualClock(options.start)
    on_terminal = sys.stdin.isatty() and sys.stdout.isatty()
    selector = IdleSelector(clock, options.speed or (_SPEED if on_terminal else None))
    if on_terminal:
        return run_loop(lambda: _run_with_live_table(options, manifests, clock, selector), selector)
    with redirected_warnings(lambda text: echo_remark(warning("Logged", "", text)), tracebacks=True):
        return run_loop(lambda: _run_with_log(options, manifests, clock, selector), selector)


async def _run_with_live_table(
    options: SandboxOptions, manifests: Manifests, clock: VirtualClock, selector: IdleSelector
) -> int:
    end = add_clamped(options.start, options.length) if options.length is not None else None
    async with sandbox(clock, manifests, options.kubeconfig, _DELAYS) as running:
        stop = _stop_on_signals()
        screen = Screen(running, clock, selector, stop.set, _timezones(manifests.fleet))
        await _run_until(
            clock,
            selector,
            end,
            running,
            stop.wait(),
            screen.run(),
            play(options.script, screen.actions, clock, screen.report),
        )
    click.echo("The sandbox has ended. Its cluster and its kubeconfig are gone.")
    return 0


async def _run_with_log(
    options: SandboxOptions, manifests: Manifests, clock: VirtualClock, selector: IdleSelector
) -> int:
    """Without `--speed`, the exit status is 1 if the phases differ from those of a simulation."""
    started_at = time.monotonic()
    end = add_clamped(options.start, options.length or _DAY)
    expected = simulate(manifests.fleet, start=options.start, end=end, delays=_DELAYS, script=options.script)
    story = Story(_timezones(manifests.fleet))
    phases = Phases(clock.now, story.add)
    async with sandbox(clock, manifests, options.kubeconfig, _DELAYS) as running:
        _print_introduction(running, options, manifests.fleet)
        phases.follow(running.cluster.server.world.store)
        stop = _stop_on_signals()
        playing = play(
            options.script,
            Actions(running.gateway, clock),
            clock,
            lambda text: story.print_outside_event(clock.now(), text),
        )
        await _run_until(clock, selector, end, running, stop.wait(), story.run(clock), playing)
    story.end()
    if stop.is_set():
        raise KeyboardInterrupt
    click.echo(_totals(expected, phases, time.monotonic() - started_at))
    # With --speed, a user has time to change objects, so a deviation is no failure.
    return _report_deviations(manifests.fleet, expected, phases) if options.speed is None else 0


def _print_introduction(running: Sandbox, options: SandboxOptions, fleet: Fleet) -> None:
    click.echo(
        "5-Spot's controllers run on a cluster in this process. Cluster API and the hosts are simulated."
    )
    if running.created:
        click.echo(f"Created what the manifests lack: {names_by_kind(running.created)}")
    if running.skipped:
        click.echo(f"The sandbox does not have these kinds, and skipped: {names_by_kind(running.skipped)}")
    if options.speed is not None or options.kubeconfig is not None:
        click.echo(f"In another terminal: kubectl --kubeconfig {running.kubeconfig} get sm -A -w")
        export = " ".join(export_command(running.kubeconfig))
        echo_remark(info("SandboxKubeconfig", "", f"For kubectl and 5spot:\n  {export}"))
        echo_remark(info("SandboxAgent", "", _agent_step(running, options, fleet)))
    click.echo()
    sys.stdout.flush()


def _agent_step(running: Sandbox, options: SandboxOptions, fleet: Fleet) -> str:
    """Return the command for the first machine that needs a node agent, or the step that comes first."""
    if options.speed != 1:
        return "For a real node agent, use --speed 1."
    for machine in fleet.machines:
        if command := agent_command(running.kubeconfig, machine.view):
            return f"For a real node agent, once {machine.key} is Active:\n  {' '.join(command)}"
    return "For a real node agent, give a machine spec.killIfCommands."


def _stop_on_signals() -> asyncio.Event:
    stop = asyncio.Event()
    loop = asyncio.get_running_loop()
    for number in STOP_SIGNALS:
        loop.add_signal_handler(number, stop.set)
    return stop


async def _run_until(
    clock: VirtualClock,
    selector: IdleSelector,
    end: datetime | None,
    running: Sandbox,
    *work: Awaitable[object],
) -> None:
    """Run `work` until one part ends, a controller fails, or the clock reaches `end`. Raise their errors."""
    tasks: list[asyncio.Future[Any]] = [asyncio.ensure_future(part) for part in work]
    if end:
        tasks.append(asyncio.ensure_future(clock.sleep_until(end)))
    try:
        done, _ = await asyncio.wait([*tasks, running.failed], return_when=asyncio.FIRST_COMPLETED)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        # Controllers wait by this clock while they stop, and it may be slow or paused.
        selector.set_speed(None)
    for ended in done:
        ended.result()


def _timezones(fleet: Fleet) -> dict[str, str]:
    """Return the time zone of each machine's provider, or UTC, by `namespace/name`, to show local times."""
    providers = Providers(fleet.providers)
    zones = {key: providers.timezone(key) for key in providers}
    no_provider = ("", "", "")
    return {machine.key: zones.get(machine.provider_key or no_provider, "UTC") for machine in fleet.machines}


def _totals(expected: Run, phases: Phases, seconds: float) -> str:
    active = phases.hours_active(expected.end)
    changes = sum(len(seen) for seen in phases.phases_by_machine.values())
    return (
        f"\n{count_with_noun(len(expected.machines), 'machine')}: {hours(active)} in the cluster in total, "
        f"{count_with_noun(changes, 'change')}. It took {seconds:.0f} s."
    )


def _report_deviations(fleet: Fleet, expected: Run, phases: Phases) -> int:
    """Print the machines that did not do what their schedules say. Return the exit status.

    Phases are compared only after the first join, because a simulation begins with joined machines.
    """
    settled = add_clamped(expected.start, _DELAYS.provision + _DELAYS.join + _TOLERANCE)
    deviating = deviations(expected, phases.phases_by_machine, settled=settled, tolerance=_TOLERANCE)
    # The simulation refuses these machines, too, so they do not deviate from it.
    refusals = grouped_reset_remarks(machine.view for machine in fleet.machines if machine.view.harm)
    for refusal in refusals:
        click.echo(refusal.message, err=True)
    if not deviating and not refusals:
        click.echo("Every machine did what its schedule says.")
        return 0
    for deviation in deviating[:_MAX_DEVIATIONS]:
        click.echo(str(deviation), err=True)
    if len(deviating) > _MAX_DEVIATIONS:
        click.echo(f"and {count_with_noun(len(deviating) - _MAX_DEVIATIONS, 'more machine')}", err=True)
    return 1
