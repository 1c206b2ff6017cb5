"""The annotations of a removal in stored format 1, whose values are empty.

Ours have the value `FIELD_MANAGER`, which tells them from a user's. Empty ones need other evidence.
"""

from typing import Final

from fivespot.core.api.machine_status import Shutdown
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.observation import CapiMachineView
from fivespot.core.names import (
    CREATED_FROM_ANNOTATION,
    EXCLUDE_NODE_DRAINING,
    EXCLUDE_VOLUME_DETACH,
    SKIP_REMEDIATION,
)

_FORMAT_1_DIGEST: Final = "bootstrapSpec="
"""How `created-from` begins on a Machine in that format. In later formats, it begins with `clusterName`."""
_BEFORE_DELETION: Final = (SKIP_REMEDIATION, EXCLUDE_NODE_DRAINING, EXCLUDE_VOLUME_DETACH)


def empty_removal_annotations(context: ReconcileContext, capi: CapiMachineView) -> tuple[str, ...]:
    """Return the keys of the annotations without a value that 5-Spot has set to remove a Machine.

    The caller deletes these annotations if the removal is cancelled. Most users also leave the value empty,
    so such an annotation counts as ours only if:

    * the Machine has format 1, and `status.shutdown` is set;
    * it fits what that format has: `skip-remediation` for a drain, or all of `_BEFORE_DELETION`;
    * the machine's own template does not have it.
    """
    annotations = capi.metadata.annotations
    has_format_1 = annotations.get(CREATED_FROM_ANNOTATION, "").startswith(_FORMAT_1_DIGEST)
    if context.status.shutdown is None or not has_format_1:
        return ()
    keys = _BEFORE_DELETION if all(key in annotations for key in _BEFORE_DELETION) else (SKIP_REMEDIATION,)
    template = context.machine.spec.machine_template if context.machine.spec else None
    from_template = template.annotations if template else {}
    return tuple(key for key in keys if annotations.get(key) == "" and key not in from_template)


def cancelled_shutdown(context: ReconcileContext, capi: CapiMachineView) -> Shutdown | None:
    """Return the `status.shutdown` to keep for a machine that is wanted again; usually None.

    `empty_removal_annotations` needs that field, so it is kept until those annotations are deleted. Its
    deadlines are dropped, so that the next removal gets new deadlines.
    """
    stored = context.status.shutdown
    return (
        Shutdown(cause=stored.cause)
        if stored is not None and empty_removal_annotations(context, capi)
        else None
    )
