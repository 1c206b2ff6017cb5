"""The live table of a sandbox: its machines, the last Events, and the keys."""

from collections import deque
from collections.abc import Sequence
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any, Final

import attrs
from rich.console import Group, RenderableType
from rich.table import Table
from rich.text import Text

from fivespot.adapters.apiserver.errors import Object
from fivespot.adapters.apiserver.store import Store
from fivespot.adapters.kube.runtime.watch_state import Key
from fivespot.cli.output import span
from fivespot.cli.sandbox.phases import MACHINES
from fivespot.core.api.kinds import kind_of
from fivespot.core.decision.phase import Phase
from fivespot.core.instant import format_instant, parse_instant
from fivespot.core.zones import zone

_KEYS: Final = (
    ("↑↓", "select"), ("j", "its owner starts java"), ("r", "release"), ("k", "kill switch"), ("b", "break its provider"),
    ("space", "pause"), ("+ -", "speed"), ("q", "quit"),
)  # fmt: skip
_COLOURS: Final = {
    Phase.ACTIVE: "green",
    Phase.PENDING: "yellow",
    Phase.SHUTTING_DOWN: "yellow",
    Phase.EMERGENCY_REMOVE: "red",
    Phase.ERROR: "red",
}
_MINUTE: Final = timedelta(minutes=1)
_TOLD: Final = 8
_FRAME: Final = 7
"""Lines around the machines and the Events."""


@attrs.define
class View:
    """What the screen shows.

    Attributes:
        selected: the position of the selected machine.
        told: the last Events, and the answers to keys.
        speed: how much faster than real time the clock runs; 0 while it is paused.
    """

    store: Store
    kubeconfig: Path
    speed: float
    selected: int = 0
    told: deque[str] = attrs.field(factory=lambda: deque(maxlen=_TOLD))

    def machines(self) -> list[tuple[Key, Object]]:
        """Return the machines in the order of the table."""
        return self.store.items(MACHINES)

    def select(self, by: int) -> None:
        """Move the selection."""
        self.selected = max(0, min(self.selected + by, len(self.machines()) - 1))

    def key(self) -> Key | None:
        """Return namespace and name of the selected machine; None if there is no machine."""
        self.select(0)
        found = self.machines()
        return found[self.selected][0] if found else None

    def render(self, now: datetime, height: int) -> RenderableType:
        """Return the screen for a terminal with `height` lines."""
        self.select(0)
        found = self.machines()
        space = max(1, height - _FRAME - _TOLD)
        first = max(0, min(self.selected - space // 2, len(found) - space))
        rate = "paused" if not self.speed else f"{self.speed:g} times as fast as real time"
        shown = f"{now:%a} {format_instant(now.replace(microsecond=0))}"
        rows = found[first : first + space]
        others = (
            f", {first + 1} to {first + len(rows)} of {len(found)} machines" if len(rows) < len(found) else ""
        )
        told = [*self.told, *[""] * (_TOLD - len(self.told))]
        return Group(
            Text.assemble(("5-Spot sandbox  ", "bold"), (shown, "bold cyan"), f"  {rate}{others}"),
            self._table(rows, first, now),
            "",
            *(Text(line, no_wrap=True, overflow="ellipsis", style="dim") for line in told),
            "",
            Text(f"kubectl --kubeconfig {self.kubeconfig} get sm -A -w", style="cyan"),
            Text.assemble(*(part for name, does in _KEYS for part in ((name, "bold"), f" {does}  "))),
        )

    def _table(self, rows: Sequence[tuple[Key, Object]], first: int, now: datetime) -> Table:
        table = Table(box=None, pad_edge=False, expand=True, header_style="bold dim")
        shared: dict[str, Any] = {"no_wrap": True, "overflow": "ellipsis"}
        table.add_column("MACHINE", ratio=3, **shared)
        table.add_column("PHASE", width=max(len(phase.value) for phase in Phase), **shared)
        table.add_column("WHY", ratio=7, **shared)
        table.add_column("NEXT CHANGE", ratio=6, **shared)
        for place, (key, item) in enumerate(rows, first):
            status = item.get("status") or {}
            phase = status.get("phase")
            table.add_row(
                "/".join(key),
                Text(phase or "", style=_COLOURS.get(Phase(phase), "") if phase else ""),
                status.get("message") or "",
                self._next(item, now),
                style="reverse" if place == self.selected else "",
            )
        return table

    def _next(self, item: Object, now: datetime) -> str:
        """Return when the answer of the provider changes, in its own time zone."""
        if not (at := (item.get("status") or {}).get("nextTransition")):
            return ""
        schedule, instant = item["spec"]["schedule"], parse_instant(at)
        kind, home = kind_of(schedule["apiVersion"], schedule["kind"]), item["metadata"]["namespace"]
        provider = self.store.get(f"{kind.plural}.{kind.group}", (home, schedule["name"])) if kind else None
        timezone = ((provider or {}).get("status") or {}).get("effectiveTimezone") or "UTC"
        local = f"{instant.astimezone(zone(timezone)):%a %H:%M} {timezone}"
        # Seconds would change too fast to read.
        left = timedelta(minutes=(instant - now) // _MINUTE)
        return f"in {span(left)}, {local}" if left > timedelta() else local
