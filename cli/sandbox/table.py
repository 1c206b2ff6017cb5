"""The live table of a sandbox: its machines, the last Events, the commands to paste, and the keys."""

from collections import Counter, deque
from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any, Final

import attrs
from rich.console import Console, ConsoleOptions, Group, RenderableType, RenderResult
from rich.table import Table
from rich.text import Text

from fivespot.adapters.kube.runtime.watch_state import Key
from fivespot.cli.sandbox.apiserver.errors import Object
from fivespot.cli.sandbox.apiserver.store import ObjectStore
from fivespot.cli.sandbox.paste import agent_command, export_command, screen_rows
from fivespot.cli.sandbox.phases import MACHINES
from fivespot.cli.shared.printing.output import format_duration
from fivespot.core.api.kinds import kind_of
from fivespot.core.api.reasons import SPOT_SCHEDULE_RESOLVED
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.reading import read_machine
from fivespot.core.decision.reading.fields import condition_in, mapping_field
from fivespot.core.texts.phrases import count_with_noun, natural_order, one_line
from fivespot.core.times.instant import format_instant, parse_instant
from fivespot.core.times.zones import zone

_KEYS: Final = (
    (("↑↓", "select"), ("j", "its owner starts java"), ("r", "release"), ("k", "kill switch")),
    (("b", "break its provider"), ("space", "pause"), ("+ -", "speed"), ("q", "quit")),
)
_COLOURS: Final = {
    Phase.ACTIVE: "green",
    Phase.PENDING: "yellow",
    Phase.SHUTTING_DOWN: "yellow",
    Phase.EMERGENCY_REMOVE: "red",
    Phase.ERROR: "red",
}
_MINUTE: Final = timedelta(minutes=1)
_MAX_EVENT_ROWS: Final = 8
_WIDE: Final = 110
"""The least width of a terminal, in columns, at which the table shows time zones."""
_FRAME_ROWS: Final = 7
"""The number of lines on the screen that show no machine, no Event and nothing to paste."""


@attrs.frozen
class _Shortened:
    """A text on one line. If it is too long, it ends after its last whole word; rich would cut that word."""

    text: Text

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        text = self.text.copy()
        room = options.max_width
        if text.cell_len > room and (end := text.plain.rfind(" ", 0, room - 1)) > 0:
            text = Text.assemble(text[:end], " …", style=text.style)
        text.no_wrap = True
        text.overflow = "ellipsis"
        yield text


@attrs.define
class View:
    """The state of the live table, and its rendering.

    Attributes:
        timezones: the time zone of each machine, by `namespace/name`. It is used if the machine's provider
            publishes none, as a composite does.
        selected: the position of the selected machine.
        recent_events: the lines below the table: the last Events, and the results of key presses.
        speed: how much faster than real time the clock runs; 0 while it is paused.
    """

    store: ObjectStore
    kubeconfig: Path
    speed: float
    timezones: Mapping[str, str]
    selected: int = 0
    recent_events: deque[str] = attrs.field(factory=lambda: deque(maxlen=_MAX_EVENT_ROWS))

    def machines(self) -> list[tuple[Key, Object]]:
        """Return the machines in the order of the table."""
        return sorted(self.store.items(MACHINES), key=lambda entry: natural_order("/".join(entry[0])))

    def select(self, by: int) -> None:
        """Move the highlighted row down by `by` rows, or up if it is negative, but not out of the table."""
        self.selected = max(0, min(self.selected + by, len(self.machines()) - 1))

    def key(self) -> Key | None:
        """Return namespace and name of the selected machine; None if there is no machine."""
        self.select(0)  # move the selection back into the table if machines were deleted
        machines = self.machines()
        return machines[self.selected][0] if machines else None

    def render(self, now: datetime, width: int, height: int) -> RenderableType:
        """Return the sandbox's screen for a terminal of this size: clock, machines, last Events and key help.

        If not all machines fit, show the rows around the selected one.
        """
        machines = self.machines()
        self.selected = min(self.selected, max(0, len(machines) - 1))
        to_paste = self._rows_to_paste(machines[self.selected][1] if machines else None, width)
        free_rows = height - _FRAME_ROWS - len(to_paste)
        # Events get the rows that the machines leave free, but at least half of their maximum.
        event_rows = max(_MAX_EVENT_ROWS // 2, min(_MAX_EVENT_ROWS, free_rows - len(machines)))
        machine_rows = max(1, free_rows - event_rows)
        first = max(0, min(self.selected - machine_rows // 2, len(machines) - machine_rows))
        rate = {0.0: "paused", 1.0: "real time"}.get(self.speed, f"{self.speed:g} times as fast as real time")
        clock_text = f"{now:%a} {format_instant(now.replace(microsecond=0))}"
        rows = machines[first : first + machine_rows]
        visible = f"; rows {first + 1}-{first + len(rows)}" if len(rows) < len(machines) else ""
        # Pad with empty lines at the top, so that the screen's layout does not move.
        event_lines = [*[""] * event_rows, *self.recent_events][-event_rows:]
        return Group(
            Text.assemble(("5-Spot sandbox  ", "bold"), (clock_text, "bold cyan"), f"  {rate}"),
            _Shortened(_summary_line(machines, visible)),
            self._table(rows, first, now, width, _display_names([key for key, _ in machines], width // 3)),
            "",
            *(_Shortened(Text(one_line(line), style="dim")) for line in event_lines),
            "",
            *to_paste,
            *map(_key_help, _KEYS),
        )

    def _rows_to_paste(self, selected: Object | None, width: int) -> list[RenderableType]:
        steps = [("For kubectl and 5spot in another terminal:", export_command(self.kubeconfig))]
        if selected is not None:
            steps.append(self._agent_step(selected))
        rows: list[RenderableType] = []
        for heading, command in steps:
            rows.append(_Shortened(Text(heading)))
            if command:
                rows += [Text(row, style="cyan") for row in screen_rows(command, width)]
        return rows

    def _agent_step(self, item: Object) -> tuple[str, list[str]]:
        """Return a heading and the command for a real agent; or the step that comes first, and no command."""
        machine = read_machine(item)
        command = agent_command(self.kubeconfig, machine)
        if not command:
            return "For a real node agent, select a machine with spec.killIfCommands.", []
        if not (machine.intent.node_name or mapping_field(item, "status").get("nodeRef")):
            return "For a real node agent, wait until this machine has a Node.", []
        if self.speed > 1:
            return "For a real node agent, press - until the clock runs in real time.", []
        return "For a real node agent, which watches the programs of this computer:", command

    def _table(
        self,
        rows: Sequence[tuple[Key, Object]],
        first: int,
        now: datetime,
        width: int,
        names: Mapping[Key, str],
    ) -> Table:
        """`rows` are the visible machines, and `first` is the position of the first one among all."""
        table = Table(box=None, pad_edge=False, expand=True, header_style="bold dim")
        shared: dict[str, Any] = {"no_wrap": True, "overflow": "ellipsis"}
        table.add_column("MACHINE", width=max(map(len, ["MACHINE", *names.values()])), **shared)
        table.add_column("PHASE", **shared)
        table.add_column("WHY", ratio=1, **shared)
        table.add_column("NEXT CHANGE", **shared)
        for place, (key, item) in enumerate(rows, first):
            status = mapping_field(item, "status")
            phase = status.get("phase")
            table.add_row(
                names[key],
                Text(phase or "", style=_COLOURS.get(Phase(phase), "") if phase else ""),
                _Shortened(_why_cell(item)),
                self._next_change_cell(item, now, wide=width >= _WIDE),
                style="reverse" if place == self.selected else "",
            )
        return table

    def _next_change_cell(self, item: Object, now: datetime, *, wide: bool) -> str:
        if not (at := mapping_field(item, "status").get("nextTransition")):
            return ""
        schedule = item["spec"]["schedule"]
        instant = parse_instant(at)
        kind = kind_of(schedule["apiVersion"], schedule["kind"])
        namespace = item["metadata"]["namespace"]
        provider = (
            self.store.get(f"{kind.plural}.{kind.group}", (namespace, schedule["name"])) if kind else None
        )
        fallback = self.timezones.get(f"{namespace}/{item['metadata']['name']}", "UTC")
        timezone = mapping_field(provider, "status").get("effectiveTimezone") or fallback
        local = f"{instant.astimezone(zone(timezone)):%a %H:%M} {timezone}"
        # Seconds would change too fast to read.
        time_left = timedelta(minutes=(instant - now) // _MINUTE)
        soon = f"in {format_duration(time_left)}" if time_left > timedelta() else "now"
        return f"{soon}, {local}" if wide else soon


def _key_help(keys: Sequence[tuple[str, str]]) -> Text:
    parts: list[str | tuple[str, str]] = []
    for name, effect in keys:
        parts += [(name, "bold"), f" {effect}  "]
    return Text.assemble(*parts)


def _display_names(keys: Sequence[Key], room: int) -> dict[Key, str]:
    """Return the name to show for each machine, in at most `room` characters.

    A longer name loses its beginning, because names differ at their ends.
    """
    has_several_namespaces = len({namespace for namespace, _ in keys}) > 1
    full_names = {key: "/".join(key) if has_several_namespaces else key[1] for key in keys}
    return {key: name if len(name) <= room else f"…{name[1 - room :]}" for key, name in full_names.items()}


def _provider_fault(item: Object) -> str:
    """Return the reason why the provider of a machine cannot be read; empty if it can."""
    resolved = condition_in(mapping_field(item, "status"), SPOT_SCHEDULE_RESOLVED)
    return str(resolved["reason"]) if resolved.get("status") == "False" else ""


def _why_cell(item: Object) -> Text:
    status = mapping_field(item, "status")
    message = one_line(status.get("message") or "")
    fault = _provider_fault(item)
    if status.get("phase") == Phase.INACTIVE.value and not fault:
        # The provider's kind would fill the column.
        message = message.removeprefix(f"{item['spec']['schedule']['kind']}/")
    return Text.assemble((f"{fault}: " if fault else "", "red"), message)


def _summary_line(machines: Sequence[tuple[Key, Object]], rows: str) -> Text:
    phases = Counter(mapping_field(item, "status").get("phase") or "new" for _, item in machines)
    broken = sum(bool(_provider_fault(item)) for _, item in machines)
    return Text.assemble(
        f"{count_with_noun(len(machines), 'machine')}: "
        f"{', '.join(f'{count} {phase}' for phase, count in sorted(phases.items()))}",
        (f"; {broken} with a broken provider" if broken else "", "red"),
        rows,
    )
