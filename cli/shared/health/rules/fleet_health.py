"""Check each machine: its status, the warnings of `lint` about its host, and the result of its dry run."""

from collections.abc import Iterable, Iterator
from datetime import datetime
from typing import Final, NamedTuple

from fivespot.cli.shared.health.rules import checks
from fivespot.cli.shared.health.rules.checks import Providers, maker_for
from fivespot.cli.shared.health.rules.groups import commands_per_namespace, limited_statements, sentence
from fivespot.cli.shared.health.rules.overdue_providers import has_only_overdue_members
from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.machine_status import Decider, SpecCheck, reason_of
from fivespot.core.decision.cluster_api.spec_check import blocks_creation, current_check, spec_condition
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Present, Unknown
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.messages import paused
from fivespot.core.decision.observation import ClusterView, MachineView, Observation
from fivespot.core.decision.owner.host import stored_kept_until
from fivespot.core.decision.policy import DEFAULT_POLICY
from fivespot.core.decision.reclaim.manual import ReclaimedMachine, reclaimed, release_command
from fivespot.core.decision.status import messages
from fivespot.core.decision.status.judge import MachineTrouble, find_troubles, trouble
from fivespot.core.decision.status.return_deadline import return_deadline_of
from fivespot.core.decision.want.verdict import TRANSITION_OVERDUE_AFTER, missed_change
from fivespot.core.decision.ways import Way, way_of
from fivespot.core.library.fleet import Machine
from fivespot.core.library.linting.embedded import pitfalls
from fivespot.core.library.linting.startup_taint import startup_taint_pitfalls
from fivespot.core.library.statements import MachineMessage, Statement, statements, summarized_message
from fivespot.core.public.remarks import Level, Maker, Remark, failure, warning
from fivespot.core.reconcile.hosts import killed_by
from fivespot.core.times.instant import add_clamped, format_instant

HELD: Final = reasons.EMERGENCY_RECLAIM_DISABLED_SCHEDULE
_WITHOUT_DETAILS: Final = (reasons.STATUS_OUTDATED, reasons.OWNER_NOT_FIRST)
"""The reasons on which `kubectl describe` shows nothing more."""
_OWNER_DECIDERS: Final = (Decider.OWNER.value, Decider.RECLAIM.value)
_NOT_READ: Final = Unknown(reasons.PROVIDER_UNREADABLE)


class _Topic(NamedTuple):
    """A problem that machines can share: a condition's reason, or a field of the spec with its remedy."""

    maker: Maker
    code: str
    reason_or_field: str
    remedy: str = ""


def problems(machines: Iterable[Machine | MachineView], providers: Providers, now: datetime) -> list[Remark]:
    """Return the problems in the machines' specs and statuses. Machines with the same one share a result.

    A machine does not repeat what `checks.providers` says of its provider.
    """
    fleet = [each if isinstance(each, Machine) else Machine(view=each) for each in machines]
    views = [each.view for each in fleet]
    of_providers = _reasons_of_providers(views, providers, now)
    messages_by_topic: dict[_Topic, dict[str, MachineMessage]] = {}
    for machine in fleet:
        key = machine.key
        for each in _troubles(machine, providers, now):
            if each.reason in of_providers or _has_own_rule(each, machine.view):
                continue
            topic = _Topic(maker_for(each.severity), each.reason, each.reason)
            messages_by_topic.setdefault(topic, {}).setdefault(
                key, summarized_message(machine.view, each.reason, each.message)
            )
        for pitfall in _pitfalls(machine.view):
            topic = _Topic(warning, pitfall.code, pitfall.field, pitfall.remedy)
            message = MachineMessage(key, message=pitfall.text, summary=pitfall.text)
            messages_by_topic.setdefault(topic, {}).setdefault(key, message)
    results = [*_invalid_specs(views)]
    for topic, message_by_machine in messages_by_topic.items():
        results += _results_on(topic, list(message_by_machine.values()))
    return [*results, *_awaiting_release(views)]


def _reasons_of_providers(
    machines: Iterable[MachineView], providers: Providers, now: datetime
) -> set[str | None]:
    """Return the machines' reasons for an unresolved provider, if `checks.providers` reports them, too."""
    if all(each.level < Level.WARNING for each in checks.providers(providers, now)):
        return set()
    verdicts = (each.status.spot_schedule for each in machines)
    unresolved = {verdict.reason for verdict in verdicts if verdict and not verdict.resolved}
    # `checks.providers` misses a provider that the user can read but the controller cannot. So the machines
    # must still report PROVIDER_UNREADABLE.
    return unresolved - {reasons.PROVIDER_UNREADABLE}


def _invalid_specs(machines: Iterable[MachineView]) -> Iterator[Remark]:
    """Yield the first invalid field of each machine, without its value, which may be a secret."""
    for machine in machines:
        key = machine.metadata.key
        for problem in machine.problems[:1]:
            yield failure(reasons.REFERENCES_INVALID, key, f"{problem.field} is invalid", problem.remedy)


def _has_own_rule(each: MachineTrouble, machine: MachineView) -> bool:
    """Whether `_awaiting_release` or `_invalid_specs` judges what this condition reports."""
    if each.reason == HELD:
        return reclaimed(machine) is not None
    return bool(machine.problems) and _cause_of(each, machine) == reasons.REFERENCES_INVALID


def _awaiting_release(machines: Iterable[MachineView]) -> Iterator[Remark]:
    machine_messages = [
        summarized_message(machine, HELD, f"stays out until it is released: {hold.reason}")
        for machine in machines
        if (hold := awaiting_release(machine))
    ]
    for each in limited_statements(machine_messages, HELD):
        fix = commands_per_namespace(each.machines, release_command)
        yield warning(HELD, "Reclaimed", sentence(each, glue=" "), fix, each.machines)


def _results_on(topic: _Topic, machine_messages: list[MachineMessage]) -> Iterator[Remark]:
    reason_or_field = topic.reason_or_field
    for statement in _statements_on(topic, machine_messages):
        message = sentence(statement)
        fix = topic.remedy or _remedy_with_command(reason_or_field, statement)
        yield topic.maker(topic.code, reason_or_field, message, fix, statement.machines)


def _statements_on(topic: _Topic, machine_messages: list[MachineMessage]) -> list[Statement]:
    is_about_spec_field = bool(topic.remedy)  # the topic of a condition's reason has no remedy of its own
    if is_about_spec_field:
        return statements(machine_messages, topic.reason_or_field)
    return limited_statements(machine_messages, topic.reason_or_field)


def dry_run_problem(machine: MachineView, result: SpecCheck) -> Remark | None:
    """Return a check result for a machine's dry run that did not pass, as the controller would report it.

    It is a failure if the machine cannot join, else a warning. Return None if there is nothing to report.
    """
    check = current_check(Observation(machine=machine, spec_check=Present(result)), capi=None)
    state = spec_condition(check)
    if state is None or result.reason == reasons.DRY_RUN_PASSED:
        return None
    cannot_join = state.reason == reasons.DRY_RUN_REFUSED or blocks_creation(check)
    report = failure if cannot_join else warning
    return report(
        state.reason, f"dry run of {machine.metadata.key}", state.message, reasons.row_of(state.reason).remedy
    )


def awaiting_release(machine: MachineView) -> ReclaimedMachine | None:
    """Return the reclaim that keeps a machine out, if only a person can end it."""
    hold = reclaimed(machine)
    if hold is None or hold.leaving:  # `leaving`: the removal has not finished yet
        return None
    return None if hold.ends_by_itself else hold


def _troubles(fleet_machine: Machine, providers: Providers, now: datetime) -> Iterator[MachineTrouble]:
    """Yield what needs a person in a machine's status, and what an outdated status does not show yet."""
    machine = fleet_machine.view
    context = _reconcile_context(fleet_machine, providers, now)
    stored_troubles = _first_trouble_per_reason(machine, now)
    if has_only_overdue_members(context.verdict) or missed_change(context.verdict, now):
        # `checks.providers` names the overdue provider.
        stored_troubles = [
            each for each in stored_troubles if not _is_effect_of_overdue_provider(each, machine)
        ]
    is_spec_newer_than_status = machine.status.observed_generation != machine.metadata.generation
    if is_spec_newer_than_status:
        yield from _troubles_after_spec_edit(context, stored_troubles)
    else:
        yield from stored_troubles
        if change := _unhandled_change(context):
            yield trouble(reasons.STATUS_OUTDATED, f"the controller has not handled this yet: {change}")
    yield from _unreported_overdue_return(machine, context)
    # Status reports a pause only after the pause has delayed a join or a removal. Report it earlier.
    if fleet_machine.paused_by:
        yield trouble(reasons.PAUSED, f"{paused(fleet_machine.paused_by)}, so it neither joins nor leaves")


def _cause_of(each: MachineTrouble, machine: MachineView) -> str:
    return reason_of(machine.status) if each.reason == reasons.STALLED else each.reason


def _is_effect_of_overdue_provider(each: MachineTrouble, machine: MachineView) -> bool:
    reason = _cause_of(each, machine)
    return reason in (reasons.PROVIDER_STALE, reasons.PROVIDER_NOT_READY, reasons.STATUS_ACTIVE_MISSING)


def _first_trouble_per_reason(machine: MachineView, now: datetime) -> Iterable[MachineTrouble]:
    """Return the troubles in a machine's status. Of two with the same reason, the first names the cause."""
    first_by_reason: dict[str, MachineTrouble] = {}
    for each in find_troubles(machine.status, now):
        first_by_reason.setdefault(each.reason, each)
    return first_by_reason.values()


def _troubles_after_spec_edit(
    context: ReconcileContext, stored_troubles: Iterable[MachineTrouble]
) -> Iterator[MachineTrouble]:
    """Yield the troubles of a machine whose spec was edited after its status was written.

    The edit may have corrected any of the `stored_troubles`, except that the host is lent too long.
    """
    yield from (each for each in stored_troubles if each.reason == reasons.LENT_TOO_LONG)
    message = "the controller has not handled the latest spec"
    if change := _unhandled_change(context):
        message += f"; the machine should be {'up' if context.target.up else 'down'}: {change}"
    yield trouble(reasons.STATUS_OUTDATED, message)


def _unreported_overdue_return(machine: MachineView, context: ReconcileContext) -> Iterator[MachineTrouble]:
    """Yield a trouble if a lent host is overdue, although its status has no deadline for the return.

    Status gets the deadline only when the controller sees that the host is due back.
    """
    if not is_lent(machine.status) or machine.status.return_deadline is not None:
        return
    host_return = return_deadline_of(context)
    is_overdue = host_return.condition is not None  # only an overdue host gets this condition
    if is_overdue and host_return.deadline is not None:
        message = messages.lent_too_long(host_return.deadline, messages.STILL_LENT)
        yield trouble(reasons.LENT_TOO_LONG, message)


def _reconcile_context(fleet_machine: Machine, providers: Providers, now: datetime) -> ReconcileContext:
    """Return the context in which a controller would reconcile the machine now, with its target.

    The Machine and the Node are not read, so the status stands in for them.
    """
    machine = fleet_machine.view
    reference = fleet_machine.view.intent.schedule
    provider = providers.get((machine.metadata.namespace, reference), _NOT_READ) if reference else _NOT_READ
    cluster = Present(fleet_machine.cluster or ClusterView())
    observation = Observation(
        machine=machine,
        provider=provider,
        cluster=cluster,
        capi_machine=_NOT_READ,
        node=_NOT_READ,
        host_killed_by=killed_by(machine),
    )
    way: Way[ReconcileContext] = way_of(machine)
    return way.context_of(observation, now, DEFAULT_POLICY)


def _unhandled_change(context: ReconcileContext) -> str:
    """Describe a change that the controller should have handled by now; empty if there is no such change.

    An example is a new override or a closed window that status does not show. That suggests that the
    controller is not running.
    """
    target = context.target
    answered_at = context.verdict.last_transition
    is_out_for_owner = context.status.decided_by in _OWNER_DECIDERS
    kept_until = stored_kept_until(context.machine) if is_out_for_owner else None
    if kept_until is not None and add_clamped(kept_until, TRANSITION_OVERDUE_AFTER) <= context.now:
        return f"the owner's request has ended at {format_instant(kept_until)}"
    if target.up is _was_target_up(context):
        return ""
    # If the provider has never answered, the target depends on the CAPI Machine, which is not read here.
    if target.decider is Decider.NEVER_RESOLVED:
        return ""
    # In a large fleet, the controller needs minutes to apply a provider's new answer to all machines.
    if (
        target.decider is Decider.PROVIDER
        and answered_at is not None
        and context.now < add_clamped(answered_at, TRANSITION_OVERDUE_AFTER)
    ):
        return ""
    return target.why


def _was_target_up(context: ReconcileContext) -> bool:
    """Whether the machine was meant to be lent when the controller last wrote its status.

    The condition Scheduled records that. Without the condition, assume that a lent machine was meant to be.
    """
    scheduled = condition(context.status.conditions, reasons.SCHEDULED)
    return is_lent(context.status) if scheduled is None else scheduled.status == "True"


def _remedy_with_command(reason: str, statement: Statement) -> str:
    """Return the remedy for a reason, followed by a `kubectl describe` command where that shows more."""
    machines = statement.machines
    fix = reasons.row_of(reason).remedy
    if reason in _WITHOUT_DETAILS:
        return fix
    describe = commands_per_namespace(machines, _describe_command)
    if statement.is_quote:  # `doctor` already prints the exact message of each machine
        whose = "its" if len(machines) == 1 else "their"
        return f"{fix}; see {whose} conditions and Events: {describe}"
    return f"{fix}; for the message of each machine: {describe}"


def _describe_command(namespace: str, *names: str) -> str:
    return f"kubectl describe sm {' '.join(names)} -n {namespace}"


def _pitfalls(machine: MachineView) -> tuple[Remark, ...]:
    spec = machine.spec
    return (*pitfalls(spec), *startup_taint_pitfalls(spec)) if spec is not None and spec.node is None else ()
