"""Check each machine: its status, the warnings of `lint` about its host, and the result of its dry run."""

from collections.abc import Iterable, Iterator
from datetime import datetime
from typing import Final

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.machine_status import Decider, SpecCheck
from fivespot.core.decision.cluster_api.spec_check import blocks_creation, current_check, spec_condition
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Present, Unknown
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.messages import paused
from fivespot.core.decision.observation import ClusterView, MachineView, Observation
from fivespot.core.decision.owner.host import stored_keeping
from fivespot.core.decision.policy import DEFAULT_POLICY
from fivespot.core.decision.reclaim.manual import ReclaimedMachine, reclaimed, release_command
from fivespot.core.decision.status import messages
from fivespot.core.decision.status.judge import MachineTrouble, judge, trouble
from fivespot.core.decision.status.return_deadline import return_of
from fivespot.core.decision.want.verdict import OVERDUE
from fivespot.core.decision.ways import Way, way_of
from fivespot.core.instant import format_instant, later
from fivespot.core.reconcile.hosts import killed_by
from fivespot.core.tools.doctor.checks import CheckLevel, CheckResult, Providers, failed, level_of, warning
from fivespot.core.tools.doctor.groups import findings_of, for_each, sentence
from fivespot.core.tools.fleet import Machine
from fivespot.core.tools.linting.embedded import Pitfall, pitfalls
from fivespot.core.tools.linting.startup_taint import startup_taint_pitfalls
from fivespot.core.tools.remarks import MachineMessage, Statement, remark_on, statements

HELD: Final = reasons.EMERGENCY_RECLAIM_DISABLED_SCHEDULE
OUTDATED: Final = "status"
_SUBJECTS: Final = {reasons.STATUS_OUTDATED: OUTDATED, reasons.OWNER_NOT_FIRST: "spec.reclaim.ownerFirst"}
"""For two reasons, the subject that earlier releases printed. The conditions have no details on them."""
_OF_OWNER: Final = (Decider.OWNER.value, Decider.RECLAIM.value)
_NOT_READ: Final = Unknown(reasons.PROVIDER_UNREADABLE)


def problems(
    machines: Iterable[Machine | MachineView], providers: Providers, now: datetime
) -> list[CheckResult]:
    """Return the problems in the machines' statuses and specs. Machines with the same one share a result."""
    groups: dict[tuple[CheckLevel, str, str], dict[str, MachineMessage]] = {}
    for given in machines:
        placed = given if isinstance(given, Machine) else Machine(view=given)
        machine = placed.view
        key = placed.key
        for each in _troubles(placed, providers, now):
            remark = remark_on(machine, each.reason, each.message)
            groups.setdefault((level_of(each.severity), each.reason, ""), {}).setdefault(key, remark)
        for found in _pitfalls(machine):
            remark = MachineMessage(key, found.effect, found.effect)
            groups.setdefault((CheckLevel.WARNING, found.field, found.remedy), {}).setdefault(key, remark)
    return [
        CheckResult(
            level,
            _SUBJECTS.get(about, about),
            # The message of a hold adds only the command for one machine.
            sentence(statement, example=about != HELD),
            remedy or _fix(about, statement),
            statement.machines,
        )
        for (level, about, remedy), group in groups.items()
        for statement in (statements if remedy else findings_of)(list(group.values()), about)
    ]


def dry_run_problem(machine: MachineView, result: SpecCheck) -> CheckResult | None:
    """Return a check result for a machine's dry run that did not pass, as the controller would report it.

    It is a failure if the machine cannot join, else a warning. Return None if there is nothing to report.
    """
    check = current_check(Observation(machine=machine, spec_check=Present(result)), None)
    state = spec_condition(check)
    if state is None or result.reason == reasons.DRY_RUN_PASSED:
        return None
    report = failed if state.reason == reasons.DRY_RUN_REFUSED or blocks_creation(check) else warning
    return report(f"dry run of {machine.metadata.key}", state.message, reasons.row_of(state.reason).remedy)


def awaiting_release(machine: MachineView) -> ReclaimedMachine | None:
    """Return the reclaim that keeps a machine out, if only a person can end it."""
    hold = reclaimed(machine)
    return hold if hold and not (hold.leaving or hold.until or hold.next_window or hold.ends) else None


def _troubles(placed: Machine, providers: Providers, now: datetime) -> Iterator[MachineTrouble]:
    """Yield what needs a person in a machine's status, and what an outdated status does not show yet.

    The latter are an unhandled change, an overdue return of the host, and a pause. After an unhandled edit of
    the spec, the stored troubles are left out, except a host that is lent too long. So is a hold that ends by
    itself.
    """
    machine = placed.view
    # Two conditions may have the same reason. The first one is the cause.
    first: dict[str, MachineTrouble] = {}
    troubles = [each for each in judge(machine.status, now) if first.setdefault(each.reason, each) is each]
    context = _context(placed, providers, now)
    change = _unhandled_change(context)
    if machine.status.observed_generation != machine.metadata.generation:
        # The edit may have corrected anything else.
        yield from (each for each in troubles if each.reason == reasons.LENT_TOO_LONG)
        wanted = (
            f"; the machine should be {'up' if context.target.up else 'down'}: {change}" if change else ""
        )
        yield trouble(reasons.STATUS_OUTDATED, f"the controller has not handled the latest spec{wanted}")
    else:
        ends_by_itself = reclaimed(machine) and not awaiting_release(machine)
        yield from (each for each in troubles if not (each.reason == HELD and ends_by_itself))
        if change:
            yield trouble(reasons.STATUS_OUTDATED, f"the controller has not handled this yet: {change}")
    # A status has a deadline only after the controller has seen that the host is due back.
    if is_lent(machine.status) and machine.status.return_deadline is None:
        due = return_of(context)
        if due.condition is not None and due.deadline is not None:
            yield trouble(reasons.LENT_TOO_LONG, messages.lent_too_long(due.deadline, messages.STILL_LENT))
    # A status reports a pause only after it has held up a join or a removal.
    if placed.paused_by:
        yield trouble(reasons.PAUSED, f"{paused(placed.paused_by)}, so it neither joins nor leaves")


def _context(placed: Machine, providers: Providers, now: datetime) -> ReconcileContext:
    """Return the context in which a controller would reconcile the machine now, with its target.

    The Machine and the Node are not read, so the status stands in for them.
    """
    machine = placed.view
    reference = placed.view.intent.schedule
    provider = providers.get((machine.metadata.namespace, reference), _NOT_READ) if reference else _NOT_READ
    cluster = Present(placed.cluster or ClusterView())
    seen = Observation(
        machine=machine,
        provider=provider,
        cluster=cluster,
        capi_machine=_NOT_READ,
        node=_NOT_READ,
        host_killed_by=killed_by(machine),
    )
    way: Way[ReconcileContext] = way_of(machine)
    return way.context_of(seen, now, DEFAULT_POLICY)


def _unhandled_change(context: ReconcileContext) -> str:
    """Return the change that the controller should have handled by now, but the status does not show.

    The result is empty if the status agrees with the target. Such a change, like a new override or a closed
    window, suggests that the controller is not running. A provider's new answer, and the end of an owner's
    keep, get some minutes first.
    """
    target = context.target
    since = context.verdict.last_transition
    kept = stored_keeping(context.machine) if context.status.decided_by in _OF_OWNER else None
    if kept is not None and later(kept, OVERDUE) <= context.now:
        return f"the owner's request has ended at {format_instant(kept)}"
    scheduled = condition(context.status.conditions, reasons.SCHEDULED)
    wanted = is_lent(context.status) if scheduled is None else scheduled.status == "True"
    # Without any answer, it depends on the Machine. A large fleet needs minutes for a new answer.
    recent = target.decider is Decider.PROVIDER and since is not None and context.now < later(since, OVERDUE)
    return "" if target.up is wanted or recent or target.decider is Decider.NEVER_RESOLVED else target.why


def _fix(reason: str, statement: Statement) -> str:
    """Return the remedy for a reason, with a command that shows the details of the affected machines."""
    machines = statement.machines
    fix = for_each(machines, release_command) if reason == HELD else reasons.row_of(reason).remedy
    if reason in _SUBJECTS or (reason == HELD and len(machines) > 1):
        return fix
    whose = "its" if len(machines) == 1 else "their"
    where = f"see {whose} conditions and Events" if statement.is_quote else "for the message of each machine"
    return f"{fix}; {where}: {for_each(machines, _describe_command)}"


def _describe_command(namespace: str, *names: str) -> str:
    return f"kubectl describe sm {' '.join(names)} -n {namespace}"


def _pitfalls(machine: MachineView) -> tuple[Pitfall, ...]:
    """Return the warnings of `lint` about a machine's bootstrap and infrastructure specs, for `doctor`.

    A plain Node has none, and neither has a machine with an invalid spec.
    """
    spec = machine.spec
    return (*pitfalls(spec), *startup_taint_pitfalls(spec)) if spec is not None and spec.node is None else ()
