"""Warn of calendars that end in the simulated time, before it, or soon after it."""

from collections.abc import Collection, Iterator
from datetime import datetime

import attrs

from fivespot.core.library.fleet import Fleet
from fivespot.core.library.simulation.schedules import ProviderKey, Providers
from fivespot.core.public.remarks import Level, Remark
from fivespot.core.schedule.calendar_end import end_warning


def calendar_warnings(fleet: Fleet, start: datetime, through: datetime) -> Iterator[Remark]:
    """Yield a warning for each such calendar that a machine follows; without machines, for each one.

    `through` is the last simulated instant.
    """
    followed = {key for machine in fleet.machines if (key := machine.provider_key) is not None}
    return calendar_warnings_below(Providers(fleet.providers), followed, start, through)


def calendar_warnings_below(
    providers: Providers, followed: Collection[ProviderKey], start: datetime, through: datetime
) -> Iterator[Remark]:
    """Yield the warnings of the `followed` providers and their members; of all, if none is followed.

    The end of a market's holidays is a warning here, because the simulated hours depend on it.
    """
    for key in sorted(providers.at_or_below(followed or providers)):
        if key in providers and providers[key].schedule is not None:
            provider = providers[key].provider
            if warning := end_warning(provider.kind, provider.body, start, through):
                yield attrs.evolve(warning, level=Level.WARNING, subject=provider.label, field="")
