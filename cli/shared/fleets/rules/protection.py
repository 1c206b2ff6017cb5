"""Find the protections of an owner that an edit removes or weakens.

A simulation cannot show them, because it has no owners.
"""

import functools
from collections.abc import Iterator
from typing import Final, NamedTuple

from fivespot.core.agent.config.patterns import covers, read_entry
from fivespot.core.api.cores import cores_in
from fivespot.core.api.machine_spec import DrainTimeout, ReclaimPolicy, ScheduledMachineSpec
from fivespot.core.decision.cluster_api.startup_taint import bootstrap_to_create, has_taint
from fivespot.core.decision.owner.next_window import LEAST_GAP
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.linting.reservation import reserves
from fivespot.core.names import AGENT_TAINT

_NO_POLICY: Final = ReclaimPolicy()


class Loss(NamedTuple):
    """An edited field, and the effect for the owner."""

    field: str
    why: str


def compare_protection(old: Fleet, new: Fleet) -> dict[str, tuple[Loss, ...]]:
    """Return the edits that protect each machine's owner less.

    Each new machine is compared with the old machine that had the same host, else with the old machine of the
    same name. So a new name or address hides no loss.
    """
    by_key = {it.key: it.view for it in old.machines}
    by_host = {it.view.host: it.view for it in old.machines if it.view.host}
    losses = {}
    for machine in new.machines:
        former = by_key.get(machine.key)
        if former is None or former.host != machine.view.host:
            former = by_host.get(machine.view.host, former)
        before = former.spec if former else None
        after = machine.view.spec
        if before is None or after is None or before == after:
            continue
        if machine_losses := (*longer_loans(before, after), *_other_losses(before, after)):
            losses[machine.key] = machine_losses
    return dict(sorted(losses.items()))


def longer_loans(old: ScheduledMachineSpec, new: ScheduledMachineSpec) -> Iterator[Loss]:
    """Yield the edits after which the host may be lent at times when its owner had it."""
    yield from _lost_programs(old.kill_if_commands or (), new.kill_if_commands or ())
    for trigger in old.triggers:
        if trigger not in new.triggers:
            yield Loss(trigger.path, f"{trigger.event} no longer takes the host back")
    if old.accepts_reclaims and not new.accepts_reclaims:
        yield Loss("spec.reclaim", "without this field or a program, a reclaim request has no effect")
    if old.accepts_reclaims:
        yield from _shorter_absence(old, new)
        yield from _weaker_limits(old.reclaim or _NO_POLICY, new.reclaim or _NO_POLICY)
    if (old.on_drain_timeout, new.on_drain_timeout) == (DrainTimeout.FORCE, DrainTimeout.HOLD):
        yield Loss("spec.onDrainTimeout", "pods may keep the host after the drain has timed out")


def _shorter_absence(old: ScheduledMachineSpec, new: ScheduledMachineSpec) -> Iterator[Loss]:
    if old.away_for is None:
        return
    if new.away_for is None:
        yield Loss("spec.reclaim.awayFor", "a loan no longer waits until the owner is away")
    elif new.away_for.seconds < old.away_for.seconds:
        why = f"a loan begins after an absence of {new.away_for.text} instead of {old.away_for.text}"
        yield Loss("spec.reclaim.awayFor", why)
    if new.away_for and new.absence_ends_hold and not old.absence_ends_hold:
        why = f"a hold ends after an absence of {new.away_for.text}"
        yield Loss("spec.reclaim.awayFor", why)


def _weaker_limits(old: ReclaimPolicy, new: ReclaimPolicy) -> Iterator[Loss]:
    """Yield the edits of `spec.reclaim` that make a reclaim need more load, or let a loan begin sooner."""
    if old.on_load and new.on_load and (cores_in(new.on_load) or 0) > (cores_in(old.on_load) or 0):
        yield Loss("spec.reclaim.onLoad", f"a reclaim needs a load of {new.on_load} instead of {old.on_load}")
    # `rejoinAfter` is the time limit of a hold. Adding the field shortens a hold, as lowering it does.
    if new.rejoin_after and (not old.rejoin_after or new.rejoin_after.seconds < old.rejoin_after.seconds):
        yield Loss("spec.reclaim.rejoinAfter", f"a hold ends after only {new.rejoin_after.text}")
    # `rejoin` ends a hold with the provider's next window. Without either field, a hold has no time limit.
    if new.rejoin and not (old.rejoin or old.rejoin_after):
        yield Loss("spec.reclaim.rejoin", "a hold ends with the next window, without a release")
    # `rejoin` waits until the provider has been inactive for `LEAST_GAP`, so it shortens only a longer hold.
    if new.rejoin and old.rejoin_after and old.rejoin_after.seconds > LEAST_GAP.total_seconds():
        why = f"a hold ends with the next window, which may be sooner than {old.rejoin_after.text}"
        yield Loss("spec.reclaim.rejoin", why)


def _other_losses(old: ScheduledMachineSpec, new: ScheduledMachineSpec) -> Iterator[Loss]:
    """Yield the edits that protect the owner less, but do not change the hours of a loan."""
    if old.puts_owner_first and not new.puts_owner_first:
        yield Loss("spec.reclaim.ownerFirst", "the owner's programs no longer come before the pods")
    if old.requires_agent and new.has_agent and not new.requires_agent:
        yield Loss("spec.reclaim.requireAgent", "the Node takes pods even if no agent watches for the owner")
    if old.bootstrap_spec.spec != new.bootstrap_spec.spec:
        yield from _kubelet_losses(bootstrap_to_create(old), bootstrap_to_create(new))
    shutdown_timeout = new.graceful_shutdown_timeout
    drain_timeout = new.node_drain_timeout
    if shutdown_timeout.seconds > old.graceful_shutdown_timeout.seconds:
        yield Loss(
            "spec.gracefulShutdownTimeout", f"the return of the host may take longer: {shutdown_timeout.text}"
        )
    # A drain also ends at the shutdown timeout, so the shorter of the two new limits counts.
    if min(drain_timeout.seconds, shutdown_timeout.seconds) > old.node_drain_timeout.seconds:
        yield Loss("spec.nodeDrainTimeout", "pods may stay longer after the end of a loan")


def _kubelet_losses(old: object, new: object) -> Iterator[Loss]:
    for resource in ("memory", "cpu", "ephemeral-storage"):
        if reserves(old, resource) and not reserves(new, resource):
            yield Loss("spec.bootstrapSpec.spec", f"it no longer reserves {resource} for the owner")
    if has_taint(old, AGENT_TAINT) and not has_taint(new, AGENT_TAINT):
        yield Loss("spec.bootstrapSpec.spec", "without the start-up taint, pods may start before the agent")


@functools.lru_cache(maxsize=256)
def _lost_programs(old: tuple[str, ...], new: tuple[str, ...]) -> tuple[Loss, ...]:
    """Return the edits of `killIfCommands` after which fewer of the owner's programs take the host back.

    Such an edit removes or narrows an entry, or adds an exception: an entry for processes to ignore. The
    result is cached, because many machines have the same lists.
    """
    before = dict.fromkeys(map(read_entry, old))  # the parsed entries, in order and without duplicates
    after = dict.fromkeys(map(read_entry, new))
    old_programs = [pattern for pattern in before if not pattern.is_exception]
    lost = []
    for program in old_programs:
        # `covers(a, b)` is true if `a` matches every process that `b` matches.
        if any(covers(pattern, program) for pattern in after):
            continue
        if any(covers(program, pattern) for pattern in after):
            lost.append(f"{program.entry} is narrowed, so fewer processes take the host back")
        else:
            lost.append(f"{program.entry} is removed from the programs that take the host back")
    if old_programs:  # without programs, an exception takes nothing away
        exceptions = [pattern for pattern in after if pattern.is_exception]
        lost += [
            f"{exception.entry} is new, and the processes that it matches no longer take the host back"
            for exception in exceptions
            if not any(covers(pattern, exception) for pattern in before)
        ]
    return tuple(Loss("spec.killIfCommands", why) for why in lost)
