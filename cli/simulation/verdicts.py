"""Print one instant: which machines are wanted, and what each provider answers."""

from datetime import datetime
from typing import Any

import click

from fivespot.cli.output import clock, columns, instant_or_null
from fivespot.cli.simulation.streaming import echo_with_machines, entry_text
from fivespot.core.instant import format_instant
from fivespot.core.tools.explanation import STORED, Answer, Explanation
from fivespot.core.zones import zone


def print_verdicts(
    machines: tuple[Explanation, ...], providers: tuple[Answer, ...], output: str, display_tz: str | None
) -> None:
    """Print `simulate --at` as `table`, `json` or `yaml`: the machines' targets, the providers' answers."""
    if output != "table":
        at = (machines or providers)[0].at
        value = {
            "at": format_instant(at),
            "machines": [],
            "providers": [_provider_as_json(found) for found in providers],
        }
        echo_with_machines(value, (entry_text(_machine_as_json(found), output) for found in machines), output)
        return
    lines: list[str] = []
    if machines:
        lines += [*columns([_MACHINES, *(_machine_row(found, display_tz) for found in machines)]), ""]
    if providers:
        lines += [*columns([_PROVIDERS, *(_provider_row(found, display_tz) for found in providers)]), ""]
    click.echo("\n".join(lines[:-1]))


_UNTIL = ("UNTIL (UTC)", "UNTIL (LOCAL)")
_MACHINES = ("MACHINE", "WANTED", "DECIDED BY", "VERDICT", *_UNTIL, "WHY")
_PROVIDERS = ("PROVIDER", "KIND", "MACHINES", "DECIDED BY", "VERDICT", *_UNTIL, "WHY")


def _machine_row(found: Explanation, display_tz: str | None) -> tuple[str, ...]:
    """Return a machine's row of `simulate --at`: whether it should be up, by which rule, how long and why."""
    return (
        found.machine,
        "up" if found.target.up else "down",
        found.target.decider.value,
        verdict_text(found),
        *_until(found.until, display_tz or found.timezone),
        found.target.why,
    )


def _provider_row(found: Answer, display_tz: str | None) -> tuple[str, ...]:
    """Return a provider's row of `simulate --at`: its answer, until when that lasts, and why."""
    how = "according to its status" if found.decided_by == STORED else found.why
    return (
        f"{found.namespace}/{found.name}",
        found.kind,
        str(found.machines),
        found.decided_by,
        verdict_text(found),
        *_until(found.until, display_tz or found.timezone),
        how if found.verdict.resolved else found.verdict.message,
    )


def _until(at: datetime | None, timezone: str) -> tuple[str, str]:
    """Return the cells UNTIL (UTC) and UNTIL (LOCAL); dashes if no end is known."""
    return (format_instant(at), clock(at, zone(timezone))) if at is not None else ("-", "-")


def verdict_text(found: Explanation | Answer) -> str:
    """Return the provider's answer in one word, with the reason if there is none."""
    verdict = found.verdict
    if verdict.active is None:
        return f"Unresolved({verdict.reason})"
    return "Active" if verdict.active else "Inactive"


def _machine_as_json(found: Explanation) -> dict[str, Any]:
    """Return a machine's entry in the JSON or YAML of `simulate --at`."""
    namespace, _, name = found.machine.partition("/")
    return {
        "namespace": namespace,
        "name": name,
        "up": found.target.up,
        "decidedBy": found.target.decider.value,
        "verdict": verdict_text(found),
        "until": instant_or_null(found.until),
        "why": found.target.why,
    }


def _provider_as_json(found: Answer) -> dict[str, Any]:
    """Return a provider's entry in the JSON or YAML of `simulate --at`."""
    return {
        "kind": found.kind,
        "namespace": found.namespace,
        "name": found.name,
        "active": found.verdict.active,
        "decidedBy": found.decided_by,
        "verdict": verdict_text(found),
        "since": instant_or_null(found.since),
        "until": instant_or_null(found.until),
        "machines": found.machines,
    }
