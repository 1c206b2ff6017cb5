"""The options of `5spot init` for `spec.reclaim`, and the notes on what they do."""

from collections.abc import Iterator, Sequence
from datetime import timedelta
from typing import Any, Final

from fivespot.cli.init.rules.existing import MAX_NAMES_PER_NOTE, Manifest, names_of
from fivespot.cli.init.rules.owners import owner_test
from fivespot.cli.init.rules.pattern import with_value, without
from fivespot.cli.init.rules.report import step
from fivespot.core.api.duration import LIMIT_SECONDS, Duration
from fivespot.core.api.machine_spec import IMPLIED_AWAY_FOR, Rejoin
from fivespot.core.errors import InvalidSpec
from fivespot.core.protocol.features import AWAY_FOR, TRIGGERS, UNLOCK
from fivespot.core.public.remarks import Remark, note, warning
from fivespot.core.texts.phrases import join_first_names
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


def with_reclaim(machine: Manifest, fields: Manifest) -> dict[str, Any]:
    """Return the manifest with these fields set in `spec.reclaim`."""
    return with_value(machine, "spec.reclaim", {**_reclaim_spec(machine), **fields})


def without_rejoin(machine: Manifest) -> Manifest:
    """Return the manifest without `rejoin` and `rejoinAfter`. It still accepts reclaims if it did."""
    if not _has_rejoin_rule(machine):
        return machine
    others = {key: value for key, value in _reclaim_spec(machine).items() if key not in _REJOIN_FIELDS}
    if others or not needs_agent(machine):
        return with_value(machine, "spec.reclaim", others)
    return without(machine, "spec", "reclaim")


def has_away_for(machine: Manifest) -> bool:
    """Whether the manifest itself has `spec.reclaim.awayFor`, as `onLoad` requires."""
    return AWAY_FOR.field in _reclaim_spec(machine)


def away_for(machine: Manifest) -> str | None:
    """Return the manifest's `ScheduledMachineSpec.away_for`, which `onUnlock` implies on a plain Node."""
    reclaim = _reclaim_spec(machine)
    is_implied = machine["spec"].get("node") and reclaim.get(UNLOCK.field)
    return reclaim.get(AWAY_FOR.field) or (IMPLIED_AWAY_FOR.text if is_implied else None)


def ends_holds(machine: Manifest) -> bool:
    """Whether the hold after a reclaim by the agent ends without a person."""
    return _has_rejoin_rule(machine) or away_for(machine) is not None


def needs_agent(machine: Manifest) -> bool:
    """Whether the machine has a program or a trigger."""
    return bool(machine["spec"].get("killIfCommands") or trigger_flags(machine))


def requires_agent(machine: Manifest) -> bool:
    """Return the manifest's `ScheduledMachineSpec.requires_agent`."""
    return needs_agent(machine) and _reclaim_spec(machine).get("requireAgent") is not False


def puts_owner_first(machine: Manifest) -> bool:
    """Return the manifest's `ScheduledMachineSpec.puts_owner_first`."""
    return needs_agent(machine) and _reclaim_spec(machine).get("ownerFirst") is not False


def agent_notes(machines: Sequence[Manifest], providers: Sequence[Manifest]) -> Iterator[Remark]:
    """Yield remarks on the node agent, and on how a reclaim ends."""
    has_owner = owner_test(providers)
    if unprotected := [it for it in machines if not needs_agent(it) and has_owner(it)]:
        names = join_first_names(names_of(unprotected), MAX_NAMES_PER_NOTE)
        text = f"these hosts stay lent if their owners use them at other hours: {names}"
        yield warning("OwnerUnprotected", "", text, f"give them programs, or add {UNLOCK.option}")
    for machine in filter(needs_agent, machines):
        waits_for_agent = requires_agent(machine) or away_for(machine)
        otherwise = "hosts take no pods" if waits_for_agent else "no owner gets a host back"
        yield step("InstallAgent", f"install the agent, or {otherwise}; see docs/agent.md")
        if not ends_holds(machine):
            release = f"run `5spot reclaim release`, or use --rejoin {_NEXT_WINDOW}"
            yield step("ReleaseHolds", f"after a reclaim, {release}; else the machine stays out")
        if away_for(machine) and not trigger_flags(machine):
            away = "a host may be lent while no listed program runs, even if its owner works at it"
            yield note("AwayWithoutTrigger", "", away, f"to wait for a locked screen, add {UNLOCK.option}")


def _has_rejoin_rule(machine: Manifest) -> bool:
    return any(_reclaim_spec(machine).get(key) for key in _REJOIN_FIELDS)


def trigger_flags(machine: Manifest) -> set[str]:
    """Return the options for the machine's triggers, such as `--on-unlock`."""
    return {trigger.option for trigger in TRIGGERS if _reclaim_spec(machine).get(trigger.field)}


def _reclaim_spec(machine: Manifest) -> Manifest:
    return machine["spec"].get("reclaim") or {}
