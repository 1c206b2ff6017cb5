"""Read a ScheduledMachine and its provider.

The fields that a removal needs are read even if the rest of an object is invalid.
"""

from collections.abc import Mapping
from typing import Any

import attrs

from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.api.codec import decode, decode_metadata, decode_or, encode
from fivespot.core.api.common import OBJECT_NAME, Metadata
from fivespot.core.api.duration import Duration
from fivespot.core.api.kinds import SCHEDULED_MACHINE, Kind
from fivespot.core.api.machine_spec import (
    DrainTimeout,
    PlainNode,
    ScheduledMachineSpec,
    ScheduleReference,
    SecretKeyReference,
)
from fivespot.core.api.machine_status import ScheduledMachineStatus
from fivespot.core.api.schema import Schema, Type, schema_of
from fivespot.core.api.validate import problems_of
from fivespot.core.decision.observation import Intent, MachineView, ProviderView, view_fields_of
from fivespot.core.decision.reading.fields import mapping_field
from fivespot.core.decision.reading.managed_fields import edited_at, status_stored_at
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import FOREGROUND_FINALIZER, ORPHAN_FINALIZER, group_of

_DEFAULTS = Intent()
_NAME = Schema(type=Type.STRING, bounds=OBJECT_NAME)
_NO_SECRET = SecretKeyReference(name="")


def read_machine(
    document: Mapping[str, Any],
    before: MachineView | None = None,
    kind: Kind = SCHEDULED_MACHINE,
    *,
    admitted: bool = False,
) -> MachineView:
    """Read a ScheduledMachine.

    `before` is the previous view; its spec is used again if the generation is the same. `kind` defines which
    API groups may be embedded. `admitted` says that the caller has validated the spec.

    Raises:
        InvalidSpec: the metadata or `status.reclaim` is invalid; such an object is left alone.
    """
    metadata = decode_metadata(document.get("metadata"))
    must_leave = metadata.deleting or mapping_field(document, "spec").get("killSwitch") is True
    # A machine that must leave needs no hold, so an invalid `status.reclaim` must not block its removal.
    status = read_status(document.get("status"), require_valid_reclaim=not must_leave)
    status = _with_allowed_kinds(status, kind.allowed)
    last_edit = edited_at(mapping_field(document, "metadata"))
    stored_at = status_stored_at(mapping_field(document, "metadata"))
    collector_finalizer = _collector_finalizer(metadata, before)
    has_generation = bool(metadata.generation)  # a manifest from a file has none
    if before is not None and _spec_version(before.metadata) == _spec_version(metadata) and has_generation:
        return attrs.evolve(
            before,
            metadata=metadata,
            status=status,
            edited_at=last_edit,
            status_stored_at=stored_at,
            collector_finalizer=collector_finalizer,
        )
    raw_spec = document.get("spec")
    problems = () if admitted else problems_of(kind.schema.properties["spec"], raw_spec, "spec")
    from_spec: dict[str, Any]
    if problems:
        from_spec = {"spec": None, "intent": _intent_of_invalid(raw_spec), "problems": problems}
    else:
        from_spec = view_fields_of(decode(raw_spec, ScheduledMachineSpec))
    return MachineView(
        metadata=metadata,
        status=status,
        edited_at=last_edit,
        status_stored_at=stored_at,
        collector_finalizer=collector_finalizer,
        **from_spec,
    )


def _collector_finalizer(metadata: Metadata, before: MachineView | None) -> str:
    """The collector removes its finalizer within milliseconds, usually before the next reconcile."""
    if not metadata.deleting:
        return ""
    for finalizer in (ORPHAN_FINALIZER, FOREGROUND_FINALIZER):
        if finalizer in metadata.finalizers:
            return finalizer
    return before.collector_finalizer if before is not None and before.metadata.uid == metadata.uid else ""


def _spec_version(metadata: Metadata) -> tuple[str, int]:
    """Return uid and generation. While both stay the same, the spec need not be parsed again."""
    return metadata.uid, metadata.generation


def read_status(raw: Any, *, require_valid_reclaim: bool = False) -> ScheduledMachineStatus:
    """Read a status. An invalid field counts as absent: a user who writes status must not prevent a removal.

    Raises:
        InvalidSpec: `status.reclaim` is invalid, and `require_valid_reclaim` is set. That field records a
            hold, so treating it as absent could lend the host against its owner's request.
    """
    try:
        return decode(raw if raw is not None else {}, ScheduledMachineStatus)
    except InvalidSpec as error:
        fields = raw if isinstance(raw, Mapping) else {}
        valid = {name: value for name, value in fields.items() if _is_valid_status({name: value})}
        reclaim_is_invalid = fields.get("reclaim") is not None and "reclaim" not in valid
        if require_valid_reclaim and reclaim_is_invalid:
            raise error.below("status") from error
        return decode(valid, ScheduledMachineStatus)


def _with_allowed_kinds(
    status: ScheduledMachineStatus, allowed: AllowedGroups | None
) -> ScheduledMachineStatus:
    """Return the status without references to API groups that a spec may not embed.

    The controller reads the objects that status refers to, and must not read those of other groups. If
    `allowed` is None, every group is allowed.
    """
    bootstrap = status.bootstrap_ref
    infrastructure = status.infrastructure_ref
    if allowed is None:
        return status
    if bootstrap is not None and group_of(bootstrap.api_version) not in allowed.bootstrap:
        status = attrs.evolve(status, bootstrap_ref=None)
    if infrastructure is not None and group_of(infrastructure.api_version) not in allowed.infrastructure:
        status = attrs.evolve(status, infrastructure_ref=None)
    return status


def _is_valid_status(raw: Mapping[str, Any]) -> bool:
    return decode_or(raw, ScheduledMachineStatus, None) is not None


def _intent_of_invalid(raw: Any) -> Intent:
    """Read each field by itself; an invalid one gets its default."""
    fields = raw if isinstance(raw, Mapping) else {}

    def read[T](name: str, model: type[T], default: T) -> T:
        return decode_or(fields[name], model, default) if fields.get(name) is not None else default

    default_timeout = _DEFAULTS.graceful_shutdown_timeout
    commands = fields.get("killIfCommands")
    reclaim = fields.get("reclaim")
    return Intent(
        enabled=read("enabled", bool, _DEFAULTS.enabled),
        kill_switch=read("killSwitch", bool, _DEFAULTS.kill_switch),
        cluster_name=_possible_name(read("clusterName", str, "")),
        node_name=_possible_name(read("node", PlainNode, PlainNode(name="")).name),
        schedule=_reference_of_invalid(fields.get("schedule")),
        graceful_shutdown_timeout=read("gracefulShutdownTimeout", Duration, default_timeout),
        node_drain_timeout=read("nodeDrainTimeout", Duration, default_timeout),
        on_drain_timeout=read("onDrainTimeout", DrainTimeout, _DEFAULTS.on_drain_timeout),
        # Either field enables reclaims, even if its content is invalid.
        reclaim_enabled=bool(commands) or isinstance(reclaim, Mapping),
        kubeconfig_secret_ref=(
            _possible_secret(read("kubeconfigSecretRef", SecretKeyReference, _NO_SECRET))
            if fields.get("kubeconfigSecretRef") is not None
            else None
        ),
    )


def _possible_name(text: str) -> str:
    """Drop a text that no object can have as its name: it finds nothing, and messages would quote it."""
    return "" if problems_of(_NAME, text) else text


def _possible_secret(reference: SecretKeyReference) -> SecretKeyReference:
    return _NO_SECRET if problems_of(schema_of(SecretKeyReference), encode(reference)) else reference


def _reference_of_invalid(raw: Any) -> ScheduleReference | None:
    """Return `spec.schedule` of an invalid spec if that field is valid by itself; else None."""
    reference = decode_or(raw, ScheduleReference, None)
    if reference is None:
        return None
    # Only providers of one API group are trusted. The CRD's schema and CEL rule check that; check it again.
    schema = SCHEDULED_MACHINE.schema.properties["spec"].properties["schedule"]
    return None if problems_of(schema, raw) else reference


def read_provider(document: Mapping[str, Any]) -> ProviderView:
    """Read a provider of any kind: only its generation and its status."""
    status = document.get("status")
    generation = mapping_field(document, "metadata").get("generation")
    return ProviderView(
        generation=generation if isinstance(generation, int) else 0,
        status=status if isinstance(status, Mapping) else None,
    )
