"""The options of `5spot init` for `spec.reclaim`, and the notes on what they do."""

from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import Any, Final

from fivespot.cli.init.rules.pattern import with_value, without
from fivespot.cli.init.rules.report import step
from fivespot.core.api.duration import LIMIT_SECONDS, Duration
from fivespot.core.api.machine_spec import IMPLIED_AWAY_FOR, Rejoin
from fivespot.core.errors import InvalidSpec
from fivespot.core.protocol.features import AWAY_FOR, TRIGGERS, UNLOCK
from fivespot.core.public.remarks import Remark, note
from fivespot.core.times.typed_time import parse_span

NEXT_WINDOW: Final = {"rejoin": Rejoin.NEXT_WINDOW.value}
_NEXT_WINDOW: Final = "next-window"
_NEVER: Final = "never"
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

    The text is `next-window`, a duration, or `never`, which gives no field. Raise InvalidSpec otherwise.
    """
    if text == _NEVER:
        return {}
    if text in (_NEXT_WINDOW, Rejoin.NEXT_WINDOW.value):
        return dict(NEXT_WINDOW)
    try:
        return {"rejoinAfter": Duration.parse(text).text}  # the spec's own form, such as `90m`
    except InvalidSpec:
        pass
    try:
        return {"rejoinAfter": duration_text(parse_span(text))}  # convert a form such as `1h30m`
    except InvalidSpec as error:
        raise InvalidSpec(
            "", text, f"write {_NEXT_WINDOW}, {_NEVER}, or a duration in {_DURATION}"
        ) from error


def with_reclaim(machine: Mapping[str, Any], fields: Mapping[str, Any]) -> dict[str, Any]:
    """Return the manifest with these fields set in `spec.reclaim`."""
    return with_value(machine, "spec.reclaim", {**_reclaim_spec(machine), **fields})


def without_rejoin(machine: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the manifest without `rejoin` and `rejoinAfter`. It still accepts reclaims if it did."""
    if not _has_rejoin_rule(machine):
        return machine
    others = {key: value for key, value in _reclaim_spec(machine).items() if key not in _REJOIN_FIELDS}
    if others or not needs_agent(machine):
        return with_value(machine, "spec.reclaim", others)
    return without(machine, "spec", "reclaim")


def has_away_for(machine: Mapping[str, Any]) -> bool:
    """Whether the manifest itself has `spec.reclaim.awayFor`, as `onLoad` requires."""
    return AWAY_FOR.field in _reclaim_spec(machine)


def away_for(machine: Mapping[str, Any]) -> str | None:
    """Return the manifest's `ScheduledMachineSpec.away_for`, which `onUnlock` implies on a plain Node."""
    reclaim = _reclaim_spec(machine)
    is_implied = machine["spec"].get("node") and reclaim.get(UNLOCK.field)
    return reclaim.get(AWAY_FOR.field) or (IMPLIED_AWAY_FOR.text if is_implied else None)


def ends_holds(machine: Mapping[str, Any]) -> bool:
    """Whether the hold after a reclaim by the agent ends without a person."""
    return _has_rejoin_rule(machine) or away_for(machine) is not None


def needs_agent(machine: Mapping[str, Any], *, has_programs: bool = False) -> bool:
    """Whether the machine has a program or a trigger. `has_programs` says that the sheet adds programs."""
    return bool(has_programs or machine["spec"].get("killIfCommands") or _has_trigger(machine))


def requires_agent(machine: Mapping[str, Any]) -> bool:
    """Return the manifest's `ScheduledMachineSpec.requires_agent`."""
    return needs_agent(machine) and _reclaim_spec(machine).get("requireAgent") is not False


def puts_owner_first(machine: Mapping[str, Any]) -> bool:
    """Return the manifest's `ScheduledMachineSpec.puts_owner_first`."""
    return needs_agent(machine) and _reclaim_spec(machine).get("ownerFirst") is not False


def agent_notes(machines: Iterable[Mapping[str, Any]]) -> list[Remark]:
    """Return notes on the node agent, and on how a reclaim ends; none if no machine needs an agent."""
    notes = []
    for machine in filter(needs_agent, machines):
        waits_for_agent = requires_agent(machine) or away_for(machine)
        otherwise = "it takes no pods" if waits_for_agent else "it stays lent while its owner works"
        notes.append(
            step("InstallAgent", f"install the node agent on each host, or {otherwise}; see docs/agent.md")
        )
        notes += _hold_notes(machine)
    return notes


def _hold_notes(machine: Mapping[str, Any]) -> list[Remark]:
    release = "run `5spot reclaim release`"
    if not ends_holds(machine):
        remedy = f"after a reclaim, {release}, or use --rejoin {_NEXT_WINDOW}; else the machine stays out"
        return [step("ReleaseHolds", remedy)]
    if (duration := away_for(machine)) is None:
        return []
    by_hand = "the rule to rejoin applies" if _has_rejoin_rule(machine) else release
    opens = f"a Node opens once its owner has been away for {duration}"
    notes = [step("WaitForOwner", f"{opens}; after a reclaim by hand, {by_hand}")]
    if not _has_trigger(machine):
        away = "the owner is away while no listed program runs, even at the desk"
        notes.append(note("AwayWithoutTrigger", "", away, f"{UNLOCK.option} changes that"))
    return notes


def _has_rejoin_rule(machine: Mapping[str, Any]) -> bool:
    return any(_reclaim_spec(machine).get(key) for key in _REJOIN_FIELDS)


def _has_trigger(machine: Mapping[str, Any]) -> bool:
    return any(_reclaim_spec(machine).get(trigger.field) for trigger in TRIGGERS)


def _reclaim_spec(machine: Mapping[str, Any]) -> Mapping[str, Any]:
    return machine["spec"].get("reclaim") or {}
