"""Annotations on the CAPI Machine that steer Cluster API."""

from fivespot.core.decision.actions import (
    AnnotateMachine,
)
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.observation import CapiMachineView
from fivespot.core.decision.ownership import reference
from fivespot.core.deprecated.removal import empty_marks
from fivespot.core.names import (
    EXCLUDE_NODE_DRAINING,
    EXCLUDE_VOLUME_DETACH,
    FIELD_MANAGER,
    SKIP_REMEDIATION,
    UNPAUSED,
)

MARKS_OF_REMOVAL = (SKIP_REMEDIATION, EXCLUDE_NODE_DRAINING, EXCLUDE_VOLUME_DETACH)
"""Annotations with which Cluster API deletes a Machine without draining its Node, and does not replace it meanwhile."""


def unpause(context: ReconcileContext, capi: CapiMachineView) -> tuple[AnnotateMachine, ...]:
    """Requeue a Machine that still reports a pause: Cluster API does not when its Cluster is unpaused."""
    if not capi.paused_condition or context.paused_by is not None or context.cluster is None:
        return ()
    wake = str(context.cluster.generation)
    if capi.metadata.annotations.get(UNPAUSED) == wake:
        return ()
    return (AnnotateMachine(target=reference(capi), annotations={UNPAUSED: wake}),)


def marks_of_removal(context: ReconcileContext, capi: CapiMachineView) -> dict[str, str | None]:
    """Return the change that removes the annotations of a removal from the Machine. Those of a user stay."""
    ours = [key for key in MARKS_OF_REMOVAL if capi.metadata.annotations.get(key) == FIELD_MANAGER]
    return dict.fromkeys([*ours, *empty_marks(context, capi)])
