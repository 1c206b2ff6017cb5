"""Correct the RemoteMachine of a running loan, before its Machine is deleted.

Its reset may be harmful or incomplete (`core/k0smotron/`): the loan may have been adopted, come from a pool,
or date from a release without these rules. So the live objects are judged, which an edit of the spec does not
reach. The same patch keeps a reclaimed host from its pool (`pool_reservation.py`).
"""

import attrs

from fivespot.core.decision.actions import Delete, ForgetHost, Group, Role, SetCleanUpCommands, actions_in
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.ownership import reference
from fivespot.core.decision.cluster_api.pool_reservation import must_stay_reserved
from fivespot.core.decision.digests import BOOTSTRAP, changed_spec_fields
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.observation import StepKind
from fivespot.core.decision.plan import Plan, best_effort, required
from fivespot.core.decision.spec_host import reset_in
from fivespot.core.k0smotron.harm import Harm, harm_of
from fivespot.core.k0smotron.reset import Installation, complete_reset


def with_safe_reset(context: CapiContext, plan: Plan) -> Plan:
    """Extend a plan by the correction. If that has failed, only a harmful reset keeps the Machine."""
    index = machine_deletion_index(plan.groups)
    correction = _correction(context, is_last_chance=index is not None)
    if correction is None or any(isinstance(action, ForgetHost) for action in actions_in(plan.groups)):
        return plan
    if index is not None:
        failure = context.obs.failure
        has_failed = failure is not None and failure.kind is StepKind.CORRECT_HOST
        must_be_stored = not has_failed or _live_harm(context, is_last_chance=True) is not None
        group = required(correction) if must_be_stored else best_effort(correction)
        return attrs.evolve(plan, groups=(*plan.groups[:index], group, *plan.groups[index:]))
    if context.paused_by is not None:
        return plan
    return attrs.evolve(plan, groups=(*plan.groups, best_effort(correction)))


def uncorrectable_harm(context: CapiContext) -> Harm | None:
    """Return the harm of the coming reset, if we know no commands that end it; else None."""
    harm = _live_harm(context)
    return harm if harm is not None and not _safe_commands(context, harm) else None


def machine_deletion_index(groups: tuple[Group, ...]) -> int | None:
    """Return the index of the group that deletes the Machine; None if none does."""
    for index, group in enumerate(groups):
        if any(isinstance(action, Delete) and action.role is Role.MACHINE for action in group.actions):
            return index
    return None


def installation_of_loan(context: CapiContext) -> Installation | None:
    """Return what the bootstrap object installs; None if that is unknown.

    The spec replaces an unread object, unless the Machine shows that the spec was edited since.
    """
    if (bootstrap := value_of(context.bootstrap)) is not None:
        return bootstrap.installation or Installation(kind=bootstrap.kind)
    machine = context.machine
    capi = value_of(context.capi)
    is_edited = capi is not None and BOOTSTRAP in changed_spec_fields(
        machine.made_of, capi.metadata.annotations
    )
    return None if machine.spec is None or is_edited else reset_in(machine.spec)[0]


def _live_harm(context: CapiContext, *, is_last_chance: bool = False) -> Harm | None:
    """With `is_last_chance`, assume that a pooled host whose commands are not known yet has none."""
    ours = value_of(context.infrastructure)
    if ours is None or (clean_up := ours.clean_up) is None:
        return None
    if not ours.host and not clean_up.has_job and not clean_up.awaits_pool:
        return None  # k0smotron reaches no host
    if (installation := installation_of_loan(context)) is None:
        return None
    return harm_of(installation, attrs.evolve(clean_up, awaits_pool=False) if is_last_chance else clean_up)


def _correction(context: CapiContext, *, is_last_chance: bool) -> SetCleanUpCommands | None:
    ours = value_of(context.infrastructure)
    if ours is None or (clean_up := ours.clean_up) is None:
        return None
    leaves_pool = clean_up.is_pooled and must_stay_reserved(context)
    commands: tuple[str, ...] = ()
    if (harm := _live_harm(context, is_last_chance=is_last_chance or leaves_pool)) is not None:
        commands = _safe_commands(context, harm)
    elif ours.host and (installation := installation_of_loan(context)) is not None:
        commands = complete_reset(
            installation, attrs.evolve(clean_up, is_pooled=False) if leaves_pool else clean_up
        )
    if not commands and not leaves_pool:
        return None
    return SetCleanUpCommands(
        target=reference(ours),
        resource_version=ours.metadata.resource_version,
        field=clean_up.field,
        commands=commands or clean_up.commands,
    )


def _safe_commands(context: CapiContext, harm: Harm) -> tuple[str, ...]:
    """Return our own commands for k0s. For another bootstrap, return those that the spec has got since."""
    ours = value_of(context.infrastructure)
    spec = context.machine.spec
    if harm.correction or spec is None or ours is None or ours.clean_up is None or ours.clean_up.has_job:
        return harm.correction
    installation, clean_up = reset_in(spec)
    if clean_up is None or installation != installation_of_loan(context):
        return ()
    return clean_up.commands or ()
