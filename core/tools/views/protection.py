"""The protections of an owner that an edit removes or weakens. A simulation has no owners to show them."""

import functools
from collections.abc import Iterator
from typing import Final, NamedTuple

from fivespot.core.agent.config.patterns import Pattern, read_entry
from fivespot.core.api.cores import cores_in
from fivespot.core.api.machine_spec import DrainTimeout, ReclaimPolicy, ScheduledMachineSpec
from fivespot.core.tools.fleet import Fleet
from fivespot.core.tools.linting.reservation import reserves_memory

_NO_POLICY: Final = ReclaimPolicy()


class Loss(NamedTuple):
    """An edited field, and the effect for the owner."""

    field: str
    why: str


def compare_protection(old: Fleet, new: Fleet) -> tuple[dict[str, tuple[Loss, ...]], bool]:
    """Return the losses of each machine, and whether a loss or a gain may change when a host is lent.

    A new machine is compared with the one that had its host, so that a new name hides no loss.
    """
    by_key = {it.key: it.view.spec for it in old.machines}
    by_host = {it.view.host: it.view.spec for it in old.machines if it.view.host}
    losses, other_times = {}, False
    for machine in new.machines:
        before, after = by_key.get(machine.key, by_host.get(machine.view.host)), machine.view.spec
        if before is None or after is None or before == after:
            continue
        longer = tuple(_longer_loans(before, after))
        other_times = other_times or bool(longer) or any(_longer_loans(after, before))
        if found := (*longer, *_other_losses(before, after)):
            losses[machine.key] = found
    return dict(sorted(losses.items())), other_times


def _longer_loans(old: ScheduledMachineSpec, new: ScheduledMachineSpec) -> Iterator[Loss]:
    """Yield the edits after which the host may be lent at times when its owner had it."""
    yield from _lost_programs(old.kill_if_commands or (), new.kill_if_commands or ())
    for trigger in old.triggers:
        if trigger not in new.triggers:
            yield Loss(trigger.path, f"{trigger.event} no longer takes the host back")
    if old.accepts_reclaims and not new.accepts_reclaims:
        yield Loss("spec.reclaim", "without this field or a program, a reclaim request has no effect")
    if old.accepts_reclaims:
        yield from _weaker_limits(old.reclaim or _NO_POLICY, new.reclaim or _NO_POLICY)
    if (old.on_drain_timeout, new.on_drain_timeout) == (DrainTimeout.FORCE, DrainTimeout.HOLD):
        yield Loss("spec.onDrainTimeout", "pods may keep the host after the drain has timed out")


def _weaker_limits(old: ReclaimPolicy, new: ReclaimPolicy) -> Iterator[Loss]:
    if old.on_load and new.on_load and (cores_in(new.on_load) or 0) > (cores_in(old.on_load) or 0):
        yield Loss("spec.reclaim.onLoad", f"a reclaim needs a load of {new.on_load} instead of {old.on_load}")
    if old.away_for and not new.away_for:
        yield Loss("spec.reclaim.awayFor", "a loan no longer waits until the owner is away")
    if old.away_for and new.away_for and new.away_for.seconds < old.away_for.seconds:
        why = f"a loan begins after an absence of {new.away_for.text} instead of {old.away_for.text}"
        yield Loss("spec.reclaim.awayFor", why)
    if new.rejoin_after and (not old.rejoin_after or new.rejoin_after.seconds < old.rejoin_after.seconds):
        yield Loss("spec.reclaim.rejoinAfter", f"a hold ends after only {new.rejoin_after.text}")
    if new.rejoin and not (old.rejoin or old.rejoin_after):
        yield Loss("spec.reclaim.rejoin", "a hold ends with the next window, without a release")


def _other_losses(old: ScheduledMachineSpec, new: ScheduledMachineSpec) -> Iterator[Loss]:
    before, after = old.reclaim or _NO_POLICY, new.reclaim or _NO_POLICY
    if before.owner_first and not after.owner_first:
        yield Loss("spec.reclaim.ownerFirst", "the owner's programs no longer come before the pods")
    if before.require_agent and not after.require_agent:
        yield Loss("spec.reclaim.requireAgent", "the Node takes pods even if no agent watches for the owner")
    was, will_be = old.bootstrap_spec.spec, new.bootstrap_spec.spec
    if was != will_be and not reserves_memory(will_be) and reserves_memory(was):
        yield Loss("spec.bootstrapSpec.spec", "it no longer reserves memory for the owner")
    whole, drain = new.graceful_shutdown_timeout, new.node_drain_timeout
    if whole.seconds > old.graceful_shutdown_timeout.seconds:
        yield Loss("spec.gracefulShutdownTimeout", f"the return of the host may take longer: {whole.text}")
    if min(drain.seconds, whole.seconds) > old.node_drain_timeout.seconds:
        yield Loss("spec.nodeDrainTimeout", "pods may stay longer after the end of a loan")


@functools.lru_cache(maxsize=256)
def _lost_programs(old: tuple[str, ...], new: tuple[str, ...]) -> tuple[Loss, ...]:
    before, after = (dict.fromkeys(map(read_entry, entries)) for entries in (old, new))
    programs = [it for it in before if not it.exception]
    lost = [
        f"{it.entry} is narrowed, so fewer processes take the host back"
        if any(_covers(it, other) for other in after)
        else f"{it.entry} is removed from the programs that take the host back"
        for it in programs
        if not any(_covers(other, it) for other in after)
    ]
    lost += [
        f"{it.entry} is new, and the processes that it matches no longer take the host back"
        for it in after
        if programs and it.exception and not any(_covers(other, it) for other in before)
    ]
    return tuple(Loss("spec.killIfCommands", why) for why in lost)


def _covers(wide: Pattern, narrow: Pattern) -> bool:
    """Whether `wide` is certain to match each process that `narrow` matches, with the same effect."""
    return (
        (wide.exception, wide.in_command_line) == (narrow.exception, narrow.in_command_line)
        and (wide.text.lower() == narrow.text.lower() if wide.ignore_case else wide.text == narrow.text)
        and wide.exact <= narrow.exact
        and wide.ignore_case >= narrow.ignore_case
    )
