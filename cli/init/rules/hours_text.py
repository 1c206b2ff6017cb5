"""Describe a schedule in a few words, so that a reader can check that it is the one that was meant."""

import contextlib
from typing import Final

from fivespot.cli.init.rules.existing import MAX_NAMES_PER_NOTE, Manifest
from fivespot.core.api.codec import decode
from fivespot.core.api.kinds import COMPOSITE, kind_of
from fivespot.core.api.schedules import CapitalMarketsSpec, TimeBasedSpec
from fivespot.core.errors import InvalidSpec
from fivespot.core.provider.composite import read_composite
from fivespot.core.texts.phrases import join_in_order, one_line

_MAX_WINDOWS: Final = 10


def hours_text(provider: Manifest) -> str:
    """Return a schedule's usual windows and its zone, or a composite's members, or else the kind."""
    kind = kind_of(provider["apiVersion"], provider["kind"])
    spec = provider.get("spec") or {}
    with contextlib.suppress(InvalidSpec):  # a cluster may have stored an invalid spec
        if kind is COMPOSITE:
            composite = read_composite(spec)
            members = [each.name for each in composite.references]
            return f"{composite.operator} {join_in_order(members, MAX_NAMES_PER_NOTE)}"
        decoded: object = kind and decode(spec, kind.model)
        if isinstance(decoded, TimeBasedSpec | CapitalMarketsSpec):
            return one_line(_dated_text(decoded))
    return f"a {provider['kind']}"


def _dated_text(spec: TimeBasedSpec | CapitalMarketsSpec) -> str:
    text = f"{join_in_order(_windows(spec), _MAX_WINDOWS) or 'no usual windows'} in {spec.timezone}"
    if spec.valid_from:
        text += f" from {spec.valid_from}"
    if spec.valid_through:
        text += f" through {spec.valid_through}"
    ranges = (*spec.holidays, *(dates for override in spec.overrides for dates in override.dates))
    if days := sorted({day for dates in ranges for day in dates.split("/")}):
        text += f", with exceptions from {days[0]} to {days[-1]}" if days[1:] else f", except on {days[0]}"
    if isinstance(spec, CapitalMarketsSpec):
        return f"a market's calendar: {text}"
    return text if spec.enabled else f"{text}, but disabled"


def _windows(spec: TimeBasedSpec | CapitalMarketsSpec) -> list[str]:
    if spec.windows is not None:
        return [
            f"{','.join(it.days)} {it.start}{' the day before ' if it.start_day else ''}-{it.end}"
            for it in spec.windows
        ]
    sessions = [spec] if isinstance(spec, TimeBasedSpec) else spec.sessions or ()
    return [
        f"{','.join(it.days_of_week)} at the hours {','.join(it.hours_of_day)}"
        for it in sessions
        if it.days_of_week and it.hours_of_day
    ]
