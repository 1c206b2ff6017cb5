"""Values of `spec.notice` and `spec.reclaim.rejoin` that cannot work with a machine's provider."""

import functools
from collections.abc import Iterator, Sequence
from datetime import datetime

from fivespot.core.api.kinds import PROMETHEUS
from fivespot.core.decision.next_window import LEAST_GAP
from fivespot.core.fleet import Fleet, Machine
from fivespot.core.simulation.periods import Period, periods
from fivespot.core.simulation.schedules import ProviderKey, Providers


def timing_pitfalls(fleet: Fleet, at: datetime | None) -> Iterator[tuple[Machine, str, str, str]]:
    """Yield machine, field, value and advice. Without `at`, windows are not examined."""
    providers = Providers(fleet.providers)

    @functools.cache
    def coming(key: ProviderKey) -> Sequence[Period]:
        found = list(periods(providers, key, at)) if at is not None else []
        # Only for a schedule does a period without an end last for ever. A person or a query may end the others.
        return [] if found and found[-1].end is None and providers[key].schedule is None else found

    for machine in fleet.machines:
        spec, key, rejoin = machine.view.spec, machine.provider_key, machine.view.intent.rejoin
        if spec is None or key is None or key not in providers:
            continue
        name = spec.schedule.label
        if spec.notice is not None:
            longest = max((period.length for period in coming(key) if period.active), default=None)
            if key[0] == PROMETHEUS.name:
                text = (
                    f"{name} announces no end, so the Node gets neither label nor taint; remove spec.notice"
                )
                yield machine, "spec.notice", spec.notice.text, text
            elif longest is not None and longest.total_seconds() <= spec.notice.seconds:
                text = f"no window of {name} is longer, so the Node is always tainted and gets no pods; shorten spec.notice"
                yield machine, "spec.notice", spec.notice.text, text
        if (
            rejoin is not None
            and coming(key)
            and all(it.active or it.length < LEAST_GAP for it in coming(key))
        ):
            text = f"{name} is never inactive for an hour, so no window ends the hold; use spec.reclaim.rejoinAfter"
            yield machine, "spec.reclaim.rejoin", rejoin.value, text
