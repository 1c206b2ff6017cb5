"""Tell what happens in a sandbox, in a few lines of text."""

import asyncio
import sys
from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta
from typing import Any, Final

import attrs
import click

from fivespot.cli.sandbox.phases import PhaseChange
from fivespot.core.library.statements import grouped, statements
from fivespot.core.ports import Clock
from fivespot.core.texts.phrases import count_with_noun, join_first_names
from fivespot.core.times.instant import add_clamped, format_instant
from fivespot.core.times.zones import zone

_MAX_LINES: Final = 28
"""Lines of changes at most, so that the whole output fits on a screen."""
_SAME_TIME: Final = timedelta(seconds=1)


def names_by_kind(documents: Iterable[Mapping[str, Any]]) -> str:
    """Return the names of objects for a message, grouped by kind, such as `Secret a, b; Cluster c`."""
    kinds: dict[str, list[str]] = {}
    for document in documents:
        name = (document.get("metadata") or {}).get("name") or "without a name"
        kinds.setdefault(document["kind"], []).append(name)
    return "; ".join(f"{kind} {join_first_names(set(names))}" for kind, names in kinds.items())


@attrs.define
class Story:
    """Prints changes of phases. Machines that change together for the same reason share a line.

    Attributes:
        timezones: the time zone of each machine's provider, by the machine's `namespace/name`.
    """

    timezones: Mapping[str, str]
    _has_changes: asyncio.Event = attrs.field(factory=asyncio.Event)
    _queued: list[PhaseChange] = attrs.field(factory=list)
    _printed_lines: int = 0
    _omitted_changes: int = 0

    def add(self, change: PhaseChange) -> None:
        """Queue a machine's phase change for `run`."""
        self._queued.append(change)
        self._has_changes.set()

    async def run(self, clock: Clock) -> None:
        """Print the collected changes after the clock has advanced by a second, until cancelled.

        Changes of the same instant are thus printed together.
        """
        while True:
            await self._has_changes.wait()
            self._has_changes.clear()
            await clock.sleep_until(add_clamped(clock.now(), _SAME_TIME))
            self._print_queued()

    def print_outside_event(self, at: datetime, text: str) -> None:
        """Print a line for an outside event, such as a scripted reclaim."""
        click.echo(f"* {format_instant(at.replace(microsecond=0))}  {text}")

    def end(self) -> None:
        """Print the remaining changes, and the number of those that the limit of lines has left out."""
        self._print_queued()
        if self._omitted_changes:
            click.echo(f"  and {count_with_noun(self._omitted_changes, 'more change')}")

    def _print_queued(self) -> None:
        groups = grouped(
            self._queued,
            lambda queued: (self.timezones.get(queued.machine, "UTC"), queued.phase, queued.reason),
        )
        self._queued.clear()
        width = max(map(len, self.timezones.values()), default=0)
        for (timezone, phase, reason), changes in groups.items():
            at = changes[0].at
            local = f"{at.astimezone(zone(timezone)):%a %H:%M} {timezone:{width}}"
            start = f"  {format_instant(at.replace(microsecond=0))}  {local}  {phase.value:15}"
            for statement in statements([change.remark for change in changes], reason):
                if self._printed_lines == _MAX_LINES:
                    self._omitted_changes += len(statement.messages)
                else:
                    self._printed_lines += 1
                    click.echo(f"{start}  {join_first_names(set(statement.machines))}: {statement.text}")
        sys.stdout.flush()
