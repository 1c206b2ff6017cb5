"""The fields that `5spot init` writes unless an option, the file of `--like` or a stored machine decides.

Without them, any pod may run on an owner's desk, and the first reclaim ends its lending until a person
releases it. They are chosen for each machine, because a row may add the only program, and because the cluster
may have the machine already (ADR/0073).
"""

from datetime import datetime

from fivespot.cli.init.rules.existing import (
    Manifest,
    Output,
    Stored,
    differing_fields,
    host_of,
    references_of,
    spec_after_apply,
)
from fivespot.cli.init.rules.pattern import FleetPattern
from fivespot.cli.init.rules.reclaim import NEXT_WINDOW, ends_holds, needs_agent, requires_agent, with_reclaim
from fivespot.cli.init.rules.taint import is_tainted, with_startup_taint, with_taint
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.linting.timing import timing_pitfalls
from fivespot.core.library.simulation.schedules import Providers
from fivespot.core.public.remarks import Remark, warning


def with_defaults(machine: Manifest, pattern: FleetPattern, stored: Stored, *, only_adds: bool) -> Manifest:
    """Return a valid machine with its defaults.

    With `only_adds`, a machine that is stored without the defaults gets none: it would be left out.
    """
    same = stored.same_as(machine)
    if same is None or host_of(same) != host_of(machine):
        return _completed(machine, pattern, None)
    is_kept = only_adds and not differing_fields(machine, same)
    return machine if is_kept else _completed(machine, pattern, same)


def _completed(machine: Manifest, pattern: FleetPattern, stored: Manifest | None) -> Manifest:
    # An apply keeps the fields that a patch has set. The API server refuses `rejoin` beside such a
    # `rejoinAfter`, and our list of taints would replace the patched one.
    applied = machine if stored is None else {"spec": spec_after_apply(machine, stored)}
    if pattern.adds_rejoin and needs_agent(machine) and not ends_holds(applied):
        machine = with_reclaim(machine, NEXT_WINDOW)
    if not machine["spec"].get("node"):
        # No lent taint: a child cluster of lent hosts alone would have no Node for CoreDNS.
        return with_startup_taint(machine) if requires_agent(machine) else machine
    # A new taint would keep the present workloads of a stored machine off its host.
    may_taint = stored is None or (is_tainted(stored) and not is_tainted(applied))
    return with_taint(machine) if pattern.adds_taint and may_taint else machine


def endless_hold_warnings(output: Output, allowed: AllowedGroups, now: datetime) -> list[Remark]:
    """Warn of each printed schedule without a gap, if a hold would wait for its next window."""
    one_for_each_schedule = {
        (machine["metadata"].get("namespace"), *references_of(machine)): machine
        for machine in output.machines
        if value_at(machine, "spec", "reclaim", "rejoin")
    }
    fleet = Fleet.from_documents(
        [*output.providers, *one_for_each_schedule.values()], allowed=allowed, strict=False
    )
    return [
        warning(each.code, "", each.text, f"{each.remedy}, as --rejoin 2h does")
        for each in timing_pitfalls(fleet, Providers(fleet.providers), now)
        if each.code == "RejoinNeverComes"
    ]
