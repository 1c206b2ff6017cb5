"""Correct the harmful reset of a running loan, before its Machine is deleted (`k0smotron/harm.py`).

The gate lets no such loan begin. But one may have been adopted, come from a pool, or date from a release
without that rule. So the live objects are judged: an edit of the spec does not reach them.
"""

import attrs

from fivespot.core.decision import messages as shared
from fivespot.core.decision.actions import Delete, ForgetHost, Group, SetCleanUpCommands, actions_in
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.ownership import reference
from fivespot.core.decision.knowledge import Unknown, value_of
from fivespot.core.decision.plan import Plan, best_effort, required
from fivespot.core.decision.reading.machine import reset_in
from fivespot.core.k0smotron.harm import Harm, harm_of
from fivespot.core.k0smotron.reset import Installation


def with_safe_reset(context: CapiContext, plan: Plan) -> Plan:
    """Extend a plan by the correction of a harmful reset. No deletion begins unless that has been stored."""
    if isinstance(context.infrastructure, Unknown):
        return _without_blind_deletion(context, plan, context.infrastructure)
    correction = _correction(context)
    if correction is None or any(isinstance(action, ForgetHost) for action in actions_in(plan.groups)):
        return plan
    if (index := _first_deletion(plan.groups)) is not None:
        return attrs.evolve(plan, groups=(*plan.groups[:index], required(correction), *plan.groups[index:]))
    if context.paused_by is not None:
        return plan
    return attrs.evolve(plan, groups=(*plan.groups, best_effort(correction)))


def uncorrectable_harm(context: CapiContext) -> Harm | None:
    """Return the harm of the coming reset, if we know no commands that end it; else None."""
    harm = _live_harm(context)
    return harm if harm is not None and not _safe_commands(context, harm) else None


def _live_harm(context: CapiContext) -> Harm | None:
    ours = value_of(context.infrastructure)
    installation = _installation(context)
    if ours is None or ours.clean_up is None or installation is None:
        return None
    reaches_host = bool(ours.host) or ours.clean_up.has_job
    return harm_of(installation, ours.clean_up) if reaches_host else None


def _installation(context: CapiContext) -> Installation | None:
    """Return what the bootstrap object installs. If that cannot be read, the spec is the best evidence."""
    if (bootstrap := value_of(context.bootstrap)) is not None:
        return bootstrap.installation
    spec = context.machine.spec
    return reset_in(spec)[0] if spec is not None else None


def _correction(context: CapiContext) -> SetCleanUpCommands | None:
    ours = value_of(context.infrastructure)
    harm = _live_harm(context)
    if ours is None or ours.clean_up is None or harm is None:
        return None
    if not (commands := _safe_commands(context, harm)):
        return None
    return SetCleanUpCommands(
        target=reference(ours),
        resource_version=ours.metadata.resource_version,
        field=ours.clean_up.field,
        commands=commands,
    )


def _safe_commands(context: CapiContext, harm: Harm) -> tuple[str, ...]:
    """Return our own commands for k0s. For another bootstrap, return those that the spec has got since."""
    ours = value_of(context.infrastructure)
    spec = context.machine.spec
    if harm.correction or spec is None or ours is None or ours.clean_up is None or ours.clean_up.has_job:
        return harm.correction
    installation, clean_up = reset_in(spec)
    return (
        (clean_up.commands or ()) if clean_up is not None and installation == _installation(context) else ()
    )


def _without_blind_deletion(context: CapiContext, plan: Plan, unknown: Unknown) -> Plan:
    """If the spec's reset deletes data, keep the Machine until its RemoteMachine can be read."""
    harm = context.machine.harm
    if harm is None or not harm.deletes_data or (index := _first_deletion(plan.groups)) is None:
        return plan
    return attrs.evolve(
        plan,
        groups=plan.groups[:index],
        message=messages.reset_unchecked(harm.effect, unknown.why),
        remedy_if_stalled=shared.RUN_DOCTOR,
    )


def _first_deletion(groups: tuple[Group, ...]) -> int | None:
    deletions = (i for i, group in enumerate(groups) if any(isinstance(it, Delete) for it in group.actions))
    return next(deletions, None)
