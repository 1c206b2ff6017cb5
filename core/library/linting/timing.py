"""Values of `spec.notice` and `spec.reclaim.rejoin` that cannot work with a machine's provider."""

import functools
from collections.abc import Iterator
from datetime import datetime, timedelta

from fivespot.core.api.kinds import PROMETHEUS
from fivespot.core.decision.owner.next_window import LEAST_GAP
from fivespot.core.library.fleet import Fleet, Machine, about
from fivespot.core.library.simulation.periods import periods
from fivespot.core.library.simulation.schedules import ProviderKey, Providers
from fivespot.core.public.remarks import Remark, note, warning


def timing_pitfalls(fleet: Fleet, providers: Providers, at: datetime | None) -> Iterator[Remark]:
    """Yield a remark on each `notice` or `rejoin` that cannot work.

    A notice needs a provider that announces the end of its windows, and a window that is longer than the
    notice. A rejoin needs a gap of an hour between two windows. The windows and gaps are measured from `at`
    on. If `at` is None, their lengths are not checked.
    """
    # Many machines share a provider, so cache the measurements.
    longest_if_too_short = functools.cache(functools.partial(_longest_if_too_short, providers, at))
    for machine in fleet.machines:
        spec = machine.view.spec
        key = machine.provider_key
        rejoin = machine.view.intent.rejoin
        if spec is None or key is None or key not in providers:
            continue
        name = spec.schedule.label
        if spec.notice is not None:
            provider_kind, _, _ = key
            # One second more, because a window exactly as long as the notice is also too short.
            longer_than_notice = timedelta(seconds=spec.notice.seconds + 1)
            on_notice = functools.partial(warning.on_field, field="spec.notice", value=spec.notice.text)
            if provider_kind == PROMETHEUS.name:
                text = f"{name} announces no end, so the Node gets neither label nor taint"
                yield about(machine, on_notice("NoticeWithoutEnd", text=text, remedy="remove spec.notice"))
            elif longest_window := longest_if_too_short(key, longer_than_notice, active=True):
                text = f"no window of {name} is longer, so the Node is always tainted and gets no pods"
                remedy = f"shorten spec.notice to less than {longest_window // timedelta(minutes=1)}m"
                yield about(machine, on_notice("NoticeTooLong", text=text, remedy=remedy))
        if rejoin is not None and longest_if_too_short(key, LEAST_GAP, active=False) is not None:
            yield about(machine, _rejoin_remark(machine, rejoin.value, name))


def _rejoin_remark(machine: Machine, rejoin: str, provider_name: str) -> Remark:
    # With `awayFor`, most holds end when the owner is away again.
    remark, hold = (
        (note, "the hold of a request by hand") if machine.view.intent.away_for else (warning, "the hold")
    )
    text = f"{provider_name} is never inactive for an hour, so no window ends {hold}"
    remedy = "replace rejoin with spec.reclaim.rejoinAfter"
    return remark.on_field("RejoinNeverComes", "spec.reclaim.rejoin", rejoin, text, remedy)


def _longest_if_too_short(
    providers: Providers, at: datetime | None, key: ProviderKey, needed: timedelta, *, active: bool
) -> timedelta | None:
    """Return the length of a provider's longest window from `at` on, if each is shorter than `needed`.

    Without `active`, measure the gaps between the windows instead. Return None if a period is long enough, or
    if the lengths are unknown, as they are without `at`.
    """
    if at is None:
        return None
    lengths = []
    for period in periods(providers, key, at):
        is_measured_kind = period.active is active
        length = period.length if is_measured_kind else timedelta()
        # A provider without a schedule follows a person or a query. So its open-ended period may end at any
        # time, and a long enough period may follow.
        is_unpredictable = period.end is None and providers[key].schedule is None
        if length >= needed or is_unpredictable:
            return None
        lengths.append(length)
    return max(lengths, default=None)
