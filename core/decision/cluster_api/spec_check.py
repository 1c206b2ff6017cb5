"""When the spec needs a dry run, and what its result means.

The API server silently drops unknown fields of the embedded objects, and some fields select the host. So each
new spec is checked once, and one with unknown fields creates nothing. Other refusals may pass, such as a full
quota: they only cause a warning. A dry run that has not passed is repeated until it does.

A new machine that is wanted at once gets a *short check*: only the infrastructure object has a dry run. The
creates check the rest, because the bootstrap object is the first and is strict, and the Machine has no field
that the user names. That dry run is skipped if an object with the same kind and field names has passed it.
After any error, all three objects get a dry run.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import condition, in_brief
from fivespot.core.api.machine_status import SpecCheck
from fivespot.core.decision.actions import Create, Role
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.manifest import creations
from fivespot.core.decision.digests import are_of_one_kind, changed_spec_fields
from fivespot.core.decision.knowledge import Absent, Present, value_of
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.observation import CapiMachineView, MachineView, Observation
from fivespot.core.decision.plan import ConditionState
from fivespot.core.decision.recheck import recheck_at
from fivespot.core.texts.phrases import one_line

_UNKNOWN_FIELD: Final = re.compile(r'unknown field "([^"]+)"')
_OVER_QUOTA: Final = "exceeded quota"
"""The API server reports unknown fields and a full quota only in its message."""


@attrs.frozen(kw_only=True)
class DryRunError:
    """Why the dry run of one object did not pass. `answered` is False after a time-out or a server error."""

    create: Create
    message: str
    answered: bool = True


def passed_short_check(machine: MachineView) -> SpecCheck:
    """Return the result of a short check that has passed: the spec's digest, and no reason yet."""
    return SpecCheck(digest=machine.digest)


def _has_passed_short_check(obs: Observation) -> bool:
    return obs.spec_check == Present(passed_short_check(obs.machine))


def sole_create_to_dry_run(obs: Observation) -> Create | None:
    """Return the create of the infrastructure object if a short check is enough; None for a full check."""
    machine = obs.machine
    parts = (obs.bootstrap, obs.infrastructure, obs.capi_machine)
    if machine.spec is None or obs.failure is not None or _has_passed_short_check(obs):
        return None
    if not all(isinstance(part, Absent) for part in parts):
        return None  # an object that exists gets no real create that would check it
    creates = creations(machine.metadata, machine.spec, machine.made_of, obs.capi_version)
    return next(create for create in creates if create.role is Role.INFRASTRUCTURE)


def field_names(create: Create) -> frozenset[tuple[str, ...]]:
    """Return the paths of all fields in the spec of an object, each prefixed with its apiVersion and kind.

    These paths alone determine whether the object has unknown fields.
    """
    manifest = create.manifest
    return frozenset(_paths(manifest["spec"], (manifest["apiVersion"], manifest["kind"])))


def _paths(value: object, path: tuple[str, ...]) -> Iterator[tuple[str, ...]]:
    yield path
    if isinstance(value, Mapping):
        for name, item in value.items():
            yield from _paths(item, (*path, name))
    elif isinstance(value, list | tuple):
        for item in value:
            yield from _paths(item, (*path, "[]"))


def for_full_check(obs: Observation) -> Observation:
    """Return the observation changed so that the next dry run is a full check, and not a short one.

    Use it if no real creates follow. It pretends that the short check has passed: no spec gets a second one.
    """
    return attrs.evolve(obs, spec_check=Present(passed_short_check(obs.machine)))


def needs_check_first(obs: Observation, check: SpecCheck) -> bool:
    """Whether the creation of the machine's objects has to wait for a dry run.

    It never waits if the caller makes no dry runs: `obs.spec_check` is None then.
    """
    if check.reason is not None or obs.spec_check is None:
        return False
    return obs.failure is not None or not _has_passed_short_check(obs)


def result_of(machine: MachineView, errors: Sequence[DryRunError], now: datetime) -> SpecCheck:
    """Return `status.specCheck` after the dry runs of a machine's objects: the most serious error counts."""
    errors = [error for error in errors if not _counts_twice(machine, error)]
    if unknown := _unknown_field_paths(errors):
        reason = reasons.UNKNOWN_FIELDS
        text = messages.unknown_fields(unknown)
    elif refused := [error.message for error in errors if error.answered]:
        reason = reasons.DRY_RUN_REFUSED
        text = messages.dry_run_refused(refused)
    elif errors:
        reason = reasons.DRY_RUN_UNANSWERED
        text = messages.dry_run_unanswered(errors[0].message)
    else:
        return SpecCheck(digest=machine.digest, reason=reasons.DRY_RUN_PASSED)
    return SpecCheck(digest=machine.digest, reason=reason, message=in_brief(text), checked_at=now)


def _unknown_field_paths(errors: Sequence[DryRunError]) -> list[str]:
    paths: list[str] = []
    for error in errors:
        if error.create.strict:
            fields = _UNKNOWN_FIELD.findall(error.message)
            paths.extend(f"spec.{error.create.role.value}Spec.{one_line(field, 100)}" for field in fields)
    return paths


def _counts_twice(machine: MachineView, error: DryRunError) -> bool:
    """Whether a dry run exceeded a quota for an object that exists already, and so was counted twice.

    The API server checks quotas after all other admission, but before it notices that the name is taken.
    """
    return is_lent(machine.status) and _OVER_QUOTA in error.message


def current_check(obs: Observation, capi: CapiMachineView | None) -> SpecCheck | None:
    """Return the new `status.specCheck`: the result of the spec's dry run.

    Its `reason` is None until there is a result. An edit of the spec resets the result, and a dry run in the
    observation replaces it. Return None if nothing is stored, and no dry run is possible.
    """
    machine = obs.machine
    stored = machine.status.spec_check
    if stored is None:
        first_check = _first_check(obs)
        return _with_new_result(obs, capi, first_check) if first_check is not None else None
    if machine.spec is None:
        return stored  # an invalid spec gets no dry run, so the stored result stays
    return _with_new_result(obs, capi, _carried_over(obs, stored))


def _carried_over(obs: Observation, stored: SpecCheck) -> SpecCheck:
    machine = obs.machine
    if stored.digest == machine.digest:
        return stored
    was_edited = are_of_one_kind(stored.digest, machine.digest) or not _has_reconciled_this_spec(machine)
    if was_edited:
        return SpecCheck(digest=machine.digest)
    # Only the kind of digest has changed. A simulation cannot repeat the dry run, so it keeps the result.
    if obs.spec_check is None:
        return attrs.evolve(stored, digest=machine.digest)
    return SpecCheck(digest=machine.digest, lenient=stored.lenient)


def _first_check(obs: Observation) -> SpecCheck | None:
    """Return a `specCheck` without a result, for a status that lacks this field; None to leave it unset.

    A spec that a release without dry runs has reconciled is marked `lenient`: its unknown fields do not block
    the creation of objects.
    """
    machine = obs.machine
    caller_makes_dry_runs = obs.spec_check is not None
    if not caller_makes_dry_runs:
        return None
    # The first status has `specCheck`. So a stored status without it is in a format without dry runs.
    predates_dry_runs = _has_reconciled_this_spec(machine)
    if not predates_dry_runs:
        return SpecCheck(digest=machine.digest)
    if machine.spec is None:
        return None  # an invalid spec has no digest yet
    return SpecCheck(digest=machine.digest, lenient=True)


def _has_reconciled_this_spec(machine: MachineView) -> bool:
    status = machine.status
    return status.phase is not None and status.observed_generation in (None, machine.metadata.generation)


def _with_new_result(obs: Observation, capi: CapiMachineView | None, check: SpecCheck) -> SpecCheck:
    dry_run = value_of(obs.spec_check)
    if dry_run is not None and dry_run.digest == check.digest and _has_full_result(dry_run):
        check = attrs.evolve(dry_run, lenient=check.lenient)
    passed_only_short_check = dry_run == passed_short_check(obs.machine) and not _has_full_result(check)
    was_refused = check.reason == reasons.DRY_RUN_REFUSED
    if _was_just_created(obs.machine, capi) and (passed_only_short_check or was_refused):
        # The API server has accepted the real objects, which proves more than the earlier dry run.
        return SpecCheck(digest=check.digest, lenient=check.lenient, reason=reasons.DRY_RUN_PASSED)
    return check


def _has_full_result(check: SpecCheck) -> bool:
    return check.reason is not None


def _was_just_created(machine: MachineView, capi: CapiMachineView | None) -> bool:
    return (
        capi is not None
        and not is_lent(machine.status)
        and not changed_spec_fields(machine.made_of, capi.metadata.annotations)
    )


def is_unstored_result(result: SpecCheck, machine: MachineView) -> bool:
    """Whether the controller must keep a dry run's `result` in memory, because status does not have it yet.

    A result is not kept if its spec is neither the present spec nor the spec of the stored check.
    """
    stored = machine.status.spec_check
    if stored is None or stored.digest != result.digest:
        return result.digest == machine.digest
    if not _has_full_result(result):
        # Status never stores a short check. Keep it until status has the result of a full check.
        return not _has_full_result(stored)
    if stored.reason == reasons.DRY_RUN_PASSED:
        return False  # a stored pass is final for this spec
    return (stored.reason, stored.checked_at) != (result.reason, result.checked_at)


def blocks_creation(check: SpecCheck | None) -> bool:
    """Whether a dry run has found unknown fields, so that nothing may be created from the spec."""
    return check is not None and check.reason == reasons.UNKNOWN_FIELDS and not check.lenient


def next_dry_run_at(obs: Observation, check: SpecCheck | None, now: datetime) -> datetime | None:
    """Return when the spec needs a dry run; None if it needs none, or cannot have one now.

    `check` is the new `status.specCheck`.
    """
    machine = obs.machine
    caller_makes_dry_runs = obs.spec_check is not None
    if check is None or not caller_makes_dry_runs or machine.spec is None or machine.metadata.deleting:
        return None
    if not _has_full_result(check):
        # A quota counts an existing Machine a second time in a dry run, and may refuse it. `result_of`
        # ignores that false error only if status records the Machine. So wait for the first status.
        status_lacks_machine = isinstance(obs.capi_machine, Present) and machine.status.phase is None
        return None if status_lacks_machine else now
    if check.checked_at is None:
        return None  # the dry run has passed: only a failure records its time
    return _retry_at(machine, failed_at=check.checked_at, now=now)


def _retry_at(machine: MachineView, *, failed_at: datetime, now: datetime) -> datetime:
    """Back off, unless ReferencesValid has become True since the failure, as when a CRD was installed."""
    references = condition(machine.status.conditions, reasons.REFERENCES_VALID)
    if references is not None and references.status == "True":
        valid_since = references.last_transition_time
        if valid_since is not None and failed_at < valid_since <= now:
            return now
    accepted = condition(machine.status.conditions, reasons.SPEC_ACCEPTED)
    failing_since = accepted.last_transition_time if accepted is not None else None
    return recheck_at(failing_since or failed_at, failed_at)


def spec_condition(check: SpecCheck | None) -> ConditionState | None:
    """Return the condition SpecAccepted; None until the present spec is checked."""
    if check is None or check.reason is None:
        return None
    if check.reason == reasons.DRY_RUN_PASSED:
        return ConditionState("True", check.reason, messages.DRY_RUN_PASSED)
    text = check.message or ""
    if check.reason == reasons.UNKNOWN_FIELDS:
        text += messages.JOINS_UNTIL_EDITED if check.lenient else messages.NOTHING_IS_CREATED
    status = "Unknown" if check.reason == reasons.DRY_RUN_UNANSWERED else "False"
    return ConditionState(status, check.reason, text)
