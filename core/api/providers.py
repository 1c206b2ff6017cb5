"""The provider kinds that ship with 5-Spot, and the status that any provider publishes."""

from datetime import UTC, datetime
from typing import Final

import attrs

from fivespot.core.api.common import MOST_CONDITIONS, Condition
from fivespot.core.api.duration import Duration
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.api.own_server import OwnServer
from fivespot.core.api.schema import Bounds, Rule, prop, rules
from fivespot.core.public.values import TextEnum
from fivespot.core.times.instant import parse_instant


class Then(TextEnum):
    """What a ManualSpotSchedule says after `until`."""

    ACTIVE = "Active"
    INACTIVE = "Inactive"
    ABSTAIN = "Abstain"


@rules(
    Rule(
        cel="has(self.until) == has(self.then)",
        holds=lambda value: (value.get("until") is None) == (value.get("then") is None),
        states="set if and only if `until` is",
        remedy="write `until` and `then` together: what should hold after that instant?",
        field="then",
    ),
)
@attrs.frozen(kw_only=True)
class ManualSpec:
    """Active or inactive as a person sets it."""

    active: bool = prop("Whether machines should be in their cluster.")
    until: datetime | None = prop(
        "When `active` ends. Without it, `active` has no end.",
        default=None,
        bounds=Bounds(
            rules=(
                Rule(
                    cel="self < timestamp('9999-12-31T23:59:59.999999999Z')",
                    holds=lambda value: parse_instant(value) <= datetime.max.replace(tzinfo=UTC),
                    remedy="write an instant before the year 10000 in UTC",
                ),
            )
        ),
    )
    then: Then | None = prop("The answer after `until`: Active, Inactive, or none (Abstain).", default=None)


MAX_MEMBERS: Final = 32
_MEMBERS: Final = Bounds(
    min_items=1, max_items=MAX_MEMBERS, remedy=f"write 1 to {MAX_MEMBERS} provider references"
)
_COMPOSITIONS: Final = ("allOf", "anyOf", "not", "firstOf")


@rules(
    Rule(
        cel="[has(self.allOf), has(self.anyOf), has(self.not), has(self.firstOf)]"
        ".filter(given, given).size() == 1",
        holds=lambda value: sum(value.get(name) is not None for name in _COMPOSITIONS) == 1,
        remedy="write exactly one of allOf, anyOf, not, firstOf",
    ),
)
@attrs.frozen(kw_only=True)
class CompositeSpec:
    """Combines the answers of other schedules."""

    all_of: tuple[ScheduleReference, ...] | None = prop(
        "Active when all of these schedules are.", default=None, bounds=_MEMBERS
    )
    any_of: tuple[ScheduleReference, ...] | None = prop(
        "Active when at least one of these schedules is.", default=None, bounds=_MEMBERS
    )
    not_: tuple[ScheduleReference, ...] | None = prop(
        "Active when this schedule is not.",
        default=None,
        wire="not",
        bounds=Bounds(min_items=1, max_items=1, remedy="write one provider reference"),
    )
    first_of: tuple[ScheduleReference, ...] | None = prop(
        "The answer of the first of these schedules that does not abstain.", default=None, bounds=_MEMBERS
    )


class OnEmpty(TextEnum):
    """What a PrometheusSpotSchedule says if its query returns no sample."""

    INACTIVE = "Inactive"
    HOLD = "Hold"


@attrs.frozen(kw_only=True)
class PrometheusSpec(OwnServer):
    """Active while a PromQL query is true."""

    query: str = prop(
        "PromQL; true while any sample is not zero, so compare with bool: `sum(load) < bool 1`.",
        bounds=Bounds(min_length=1, max_length=8192),
    )
    interval: Duration = prop(
        "Time between two queries.",
        default=Duration.parse("30s"),
        server_default="30s",
        bounds=Bounds(
            rules=(
                Rule(
                    cel="!self.matches('^0+[smh]$')",
                    holds=lambda value: value.strip("0") not in {"s", "m", "h"},
                    remedy="write at least 1s",
                ),
            )
        ),
    )
    for_: Duration = prop(
        "How long a change must hold before it is published.",
        default=Duration.parse("0s"),
        server_default="0s",
        wire="for",
    )
    on_empty: OnEmpty = prop(
        "If the query returns no sample, as when scraping fails: machines leave (Inactive, the default), "
        "or the last known state holds (Hold).",
        default=OnEmpty.INACTIVE,
    )


@attrs.frozen(kw_only=True)
class ProviderStatus:
    """The fields that 5-Spot reads from any provider."""

    active: bool | None = prop(
        "Whether machines that refer to this schedule should be in their cluster now.", default=None
    )
    observed_generation: int | None = prop(
        "The generation of the spec that this answer is for.", default=None
    )
    last_transition_time: datetime | None = prop("When `active` last changed.", default=None)
    next_transition_time: datetime | None = prop(
        "When `active` will change next; null for never, or if unknown.", default=None
    )
    active_at_least_until: datetime | None = prop(
        "Until when `active` is known to stay true, if that is not `nextTransitionTime`. The year 9999 "
        "means: until a spec is changed.",
        default=None,
    )
    effective_timezone: str | None = prop("The time zone that was used.", default=None)
    conditions: tuple[Condition, ...] = prop(
        "If Ready is not True, `active` is ignored.",
        default=(),
        bounds=Bounds(map_keys=("type",), max_items=MOST_CONDITIONS),
    )
