"""Print one instant: which machines are wanted, and what each provider answers."""

from collections.abc import Iterator
from datetime import datetime
from typing import Any, Final

import click

from fivespot.cli.shared.printing.output import instant_or_null
from fivespot.cli.shared.printing.words import verdict_text
from fivespot.cli.simulate.streaming import echo_with_machines, entry_text
from fivespot.core.api.kinds import CAPITAL_MARKETS, TIME_BASED
from fivespot.core.api.machine_status import Decider
from fivespot.core.library.explanation import DECIDED_BY_STORED_STATUS, Answer, Explanation
from fivespot.core.library.statements import grouped
from fivespot.core.public.remarks import Remark
from fivespot.core.texts.tables import aligned_lines
from fivespot.core.times.instant import format_instant
from fivespot.core.times.local_time import format_local_time
from fivespot.core.times.zones import zone
lazy from fivespot.cli.shared.printing.words import name_ranges

_FOLLOW_THE_PROVIDER: Final = (Decider.PROVIDER, Decider.HELD, Decider.NEVER_RESOLVED)
_Facts = tuple[tuple[str, str], ...]


def print_verdicts(
    machines: tuple[Explanation, ...],
    providers: tuple[Answer, ...],
    remarks: list[Remark],
    output: str,
    display_tz: str | None,
) -> None:
    """Print `simulate --at` as `table`, `json` or `yaml`: the machines' targets, the providers' answers."""
    if output != "table":
        at = (machines or providers)[0].at  # all entries are about the same instant
        value = {
            "at": format_instant(at),
            "machines": [],  # `echo_with_machines` streams the entries into this list
            "providers": [_provider_as_json(each) for each in providers],
        }
        echo_with_machines(
            value, remarks, (entry_text(_machine_as_json(each), output) for each in machines), output
        )
        return
    lines: list[str] = []
    if machines:
        lines += [*aligned_lines([_MACHINES, *(_machine_row(each, display_tz) for each in machines)]), ""]
    if providers:
        lines += [*aligned_lines([_PROVIDERS, *(_provider_row(each, display_tz) for each in providers)]), ""]
    click.echo("\n".join(lines[:-1]))  # without the empty line after the last table


def summary_lines(
    machines: tuple[Explanation, ...], providers: tuple[Answer, ...], display_tz: str | None
) -> Iterator[str]:
    """Yield `simulate --at` for a terminal, where the table is too wide. Equal machines share a paragraph."""
    zones = {each.timezone for each in providers}
    timezone = display_tz or (zones.pop() if len(zones) == 1 else "UTC")
    yield f"At {format_local_time((machines or providers)[0].at, zone(timezone))} ({timezone})"
    groups = grouped(machines, lambda it: (it.machine.partition("/")[0], _machine_facts(it, display_tz)))
    for (namespace, facts), group in groups.items():
        names = name_ranges([each.machine.partition("/")[2] for each in group], limit=len(group))
        kind = "ScheduledMachine" if len(group) == 1 else f"{len(group)} ScheduledMachines"
        yield from _paragraph(f"{kind} {names} in namespace {namespace}", facts)
    for answer in providers:
        facts = _provider_facts(answer, display_tz)
        yield from _paragraph(f"Provider {answer.kind} {answer.name} in namespace {answer.namespace}", facts)


def _paragraph(title: str, facts: _Facts) -> tuple[str, ...]:
    rows = ((label.ljust(len("decision")), text) for label, text in facts)
    return ("", title, *aligned_lines(rows, indent="  "))


def _machine_facts(explained: Explanation, display_tz: str | None) -> _Facts:
    target = explained.target
    decision = "up (lent)" if target.up else "down (not lent)"
    facts = (("decision", decision + _until_clause(explained, display_tz)), ("why", target.why))
    if target.decider in _FOLLOW_THE_PROVIDER:
        return facts
    return (*facts, ("ignores", f"the verdict {verdict_text(explained)} of {explained.provider}"))


def _provider_facts(answer: Answer, display_tz: str | None) -> _Facts:
    verdict = ("verdict", verdict_text(answer) + _until_clause(answer, display_tz))
    # The message of these kinds only repeats the verdict and its end.
    is_timed = answer.kind in (TIME_BASED.name, CAPITAL_MARKETS.name) and answer.why
    return verdict, ("why", answer.decided_by if is_timed else _cause_of(answer))


def _until_clause(subject: Explanation | Answer, display_tz: str | None) -> str:
    if subject.until is None:
        return ""
    return f" until {format_local_time(subject.until, zone(display_tz or subject.timezone))}"


_UNTIL = ("UNTIL (UTC)", "UNTIL (LOCAL)")
_MACHINES = ("MACHINE", "WANTED", "DECIDED BY", "VERDICT", *_UNTIL, "WHY")
_PROVIDERS = ("PROVIDER", "KIND", "MACHINES", "DECIDED BY", "VERDICT", *_UNTIL, "WHY")


def _machine_row(explained: Explanation, display_tz: str | None) -> tuple[str, ...]:
    return (
        explained.machine,
        "up" if explained.target.up else "down",
        explained.target.decider.value,
        verdict_text(explained),
        *_until(explained.until, display_tz or explained.timezone),
        explained.target.why,
    )


def _provider_row(answer: Answer, display_tz: str | None) -> tuple[str, ...]:
    return (
        f"{answer.namespace}/{answer.name}",
        answer.kind,
        str(answer.machines),
        answer.decided_by,
        verdict_text(answer),
        *_until(answer.until, display_tz or answer.timezone),
        _cause_of(answer),
    )


def _cause_of(answer: Answer) -> str:
    if not answer.verdict.resolved:
        return answer.verdict.message
    return "according to its status" if answer.decided_by == DECIDED_BY_STORED_STATUS else answer.why


def _until(at: datetime | None, timezone: str) -> tuple[str, str]:
    return (format_instant(at), format_local_time(at, zone(timezone))) if at is not None else ("-", "-")


def _machine_as_json(explained: Explanation) -> dict[str, Any]:
    namespace, _, name = explained.machine.partition("/")
    return {
        "namespace": namespace,
        "name": name,
        "up": explained.target.up,
        "decidedBy": explained.target.decider.value,
        "verdict": verdict_text(explained),
        "until": instant_or_null(explained.until),
        "why": explained.target.why,
    }


def _provider_as_json(answer: Answer) -> dict[str, Any]:
    return {
        "kind": answer.kind,
        "namespace": answer.namespace,
        "name": answer.name,
        "active": answer.verdict.active,
        "decidedBy": answer.decided_by,
        "verdict": verdict_text(answer),
        "since": instant_or_null(answer.since),
        "until": instant_or_null(answer.until),
        "machines": answer.machines,
    }
