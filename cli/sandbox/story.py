"""Tell what happens in a sandbox, in a few lines of text."""

import asyncio
import sys
from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta
from typing import Any, Final

import attrs
import click

from fivespot.cli.sandbox.phases import PhaseChange
from fivespot.core.decision.cluster_api.messages import waiting_for_node
from fivespot.core.decision.phase import Phase
from fivespot.core.instant import format_instant, later
from fivespot.core.ports import Clock
from fivespot.core.text import counted, listed
from fivespot.core.zones import zone

_LINES: Final = 28
"""Lines of changes at most, so that the whole output fits on a screen."""
_SAME_TIME: Final = timedelta(seconds=1)


def names_by_kind(documents: Iterable[Mapping[str, Any]]) -> str:
    """Return the kinds and names of objects."""
    kinds: dict[str, list[str]] = {}
    for document in documents:
        name = (document.get("metadata") or {}).get("name") or "without a name"
        kinds.setdefault(document["kind"], []).append(name)
    return "; ".join(f"{kind} {listed(set(names))}" for kind, names in kinds.items())


def _without_names(change: PhaseChange) -> str:
    """Return the message as the machines of one line share it. A refused Node has a command of its own."""
    if change.node:
        named = f"Node {change.node}"
        return change.message if change.phase is Phase.ERROR else change.message.replace(named, "Node")
    name = change.machine.partition("/")[2]
    return change.message.replace(waiting_for_node(name), "waiting for the Node").replace(f" {name}", "")


@attrs.define
class Story:
    """Prints changes of phases. Machines that change together for the same reason share a line.

    Attributes:
        timezones: of each machine's provider.
    """

    timezones: Mapping[str, str]
    _news: asyncio.Event = attrs.field(factory=asyncio.Event)
    _together: list[PhaseChange] = attrs.field(factory=list)
    _printed: int = 0
    _left: int = 0

    def add(self, change: PhaseChange) -> None:
        """Add a change. `run` prints it."""
        self._together.append(change)
        self._news.set()

    async def run(self, clock: Clock) -> None:
        """Print the changes of each instant once the clock has gone on, until cancelled."""
        while True:
            await self._news.wait()
            self._news.clear()
            await clock.sleep_until(later(clock.now(), _SAME_TIME))
            self._print()

    def tell(self, at: datetime, text: str) -> None:
        """Print something that the user or the world has done."""
        click.echo(f"* {format_instant(at.replace(microsecond=0))}  {text}")

    def end(self) -> None:
        """Print the last changes, and how many have no line."""
        self._print()
        if self._left:
            click.echo(f"  and {counted(self._left, 'more change')}")

    def _print(self) -> None:
        groups: dict[tuple[str, Phase, str], list[PhaseChange]] = {}
        for change in self._together:
            timezone = self.timezones.get(change.machine, "UTC")
            groups.setdefault((timezone, change.phase, _without_names(change)), []).append(change)
        self._together.clear()
        width = max(map(len, self.timezones.values()), default=0)
        for (timezone, phase, why), changes in groups.items():
            if self._printed == _LINES:
                self._left += len(changes)
                continue
            self._printed += 1
            at = changes[0].at
            local = f"{at.astimezone(zone(timezone)):%a %H:%M} {timezone:{width}}"
            machines = listed({change.machine for change in changes})
            instant = format_instant(at.replace(microsecond=0))
            click.echo(f"  {instant}  {local}  {phase.value:15}  {machines}: {why}")
        sys.stdout.flush()
