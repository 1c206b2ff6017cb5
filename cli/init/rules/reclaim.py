"""The options of `5spot init` for `spec.reclaim`, and the notes on what they do."""

from collections.abc import Mapping
from datetime import timedelta
from typing import Any, Final

from fivespot.cli.init.rules.pattern import with_value
from fivespot.cli.init.rules.report import Step, note
from fivespot.core.api.duration import LIMIT_SECONDS, Duration
from fivespot.core.api.machine_spec import Rejoin
from fivespot.core.errors import InvalidSpec
from fivespot.core.protocol.features import AWAY_FOR, TRIGGERS, UNLOCK
from fivespot.core.times.typed_time import parse_span

_NEXT_WINDOW: Final = "next-window"
_REJOIN_FIELDS: Final = ("rejoin", "rejoinAfter")
_DURATION: Final = "whole seconds, at most 24h, such as 90s, 10m or 1h30m"


def duration_text(span: timedelta) -> str:
    """Format a duration as the API does, in one unit: `90m`.

    Raise InvalidSpec if it has a fraction of a second, or is longer than 24 hours.
    """
    seconds = span.total_seconds()
    if seconds % 1 or seconds > LIMIT_SECONDS:
        raise InvalidSpec("", span, f"write {_DURATION}")
    for unit_seconds, unit in ((3600, "h"), (60, "m")):
        if seconds % unit_seconds == 0:
            return f"{int(seconds) // unit_seconds}{unit}"
    return f"{int(seconds)}s"


def rejoin_field(text: str) -> dict[str, str]:
    """Turn `--rejoin` into the field of `spec.reclaim` that ends a hold: `rejoin` or `rejoinAfter`.

    The text is `next-window` or a duration. Raise InvalidSpec otherwise.
    """
    if text in (_NEXT_WINDOW, Rejoin.NEXT_WINDOW.value):
        return {"rejoin": Rejoin.NEXT_WINDOW.value}
    try:
        return {"rejoinAfter": Duration.parse(text).text}  # the spec's own form, such as `90m`
    except InvalidSpec:
        pass
    try:
        return {"rejoinAfter": duration_text(parse_span(text))}  # convert a form such as `1h30m`
    except InvalidSpec as error:
        raise InvalidSpec("", text, f"write {_NEXT_WINDOW}, or a duration in {_DURATION}") from error


def with_reclaim(machine: Mapping[str, Any], fields: Mapping[str, Any]) -> dict[str, Any]:
    """Return the manifest with these fields set in `spec.reclaim`.

    Setting `rejoin` or `rejoinAfter` removes the other one.
    """
    replaced = _REJOIN_FIELDS if fields.keys() & _REJOIN_FIELDS else ()
    others = {key: value for key, value in _reclaim_spec(machine).items() if key not in replaced}
    return with_value(machine, "spec.reclaim", {**others, **fields})


def waits_for_owner(machine: Mapping[str, Any]) -> bool:
    """Whether the manifest has `spec.reclaim.awayFor`, so that its Node opens only when the owner is away."""
    return AWAY_FOR.field in _reclaim_spec(machine)


def needs_agent(machine: Mapping[str, Any], *, has_programs: bool = False) -> bool:
    """Whether the machine has a program or a trigger. `has_programs` says that the sheet adds programs."""
    return bool(has_programs or machine["spec"].get("killIfCommands") or _has_trigger(machine))


def agent_notes(machine: Mapping[str, Any], *, has_programs: bool) -> list[str]:
    """Return notes on the node agent, and on how a reclaim ends; none if the machine needs no agent."""
    if not needs_agent(machine, has_programs=has_programs):
        return []
    otherwise = "its Node stays closed" if waits_for_owner(machine) else "it stays lent while its owner works"
    install = f"Install the node agent on each host, or {otherwise}; see docs/agent.md."
    if has_owner_first(machine):
        install += " By hand, use `5spot-agent install --owner-first`."
    return [Step(install), *_hold_notes(machine)]


def has_owner_first(machine: Mapping[str, Any]) -> bool:
    """Whether the manifest has `spec.reclaim.ownerFirst`."""
    return bool(_reclaim_spec(machine).get("ownerFirst"))


def _hold_notes(machine: Mapping[str, Any]) -> list[str]:
    reclaim = _reclaim_spec(machine)
    has_rejoin_rule = any(reclaim.get(key) for key in _REJOIN_FIELDS)
    release = "run `5spot reclaim release`"
    if not waits_for_owner(machine):
        step = f"After a reclaim, {release}, or add --rejoin {_NEXT_WINDOW}; else the machine stays out."
        return [] if has_rejoin_rule else [Step(step)]
    by_hand = "the rule to rejoin applies" if has_rejoin_rule else release
    opens = f"A Node opens once its owner has been away for {reclaim[AWAY_FOR.field]}"
    notes: list[str] = [Step(f"{opens}; after a reclaim by hand, {by_hand}.")]
    if not _has_trigger(machine):
        away = "the owner is away while no listed program runs, even at the desk"
        notes.append(note(f"{away}; {UNLOCK.option} changes that"))
    return notes


def _has_trigger(machine: Mapping[str, Any]) -> bool:
    return any(_reclaim_spec(machine).get(trigger.field) for trigger in TRIGGERS)


def _reclaim_spec(machine: Mapping[str, Any]) -> Mapping[str, Any]:
    return machine["spec"].get("reclaim") or {}
