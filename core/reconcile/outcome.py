"""The result of performing a decision's actions."""

from collections.abc import Iterable

import attrs

from fivespot.core.decision import actions as act
from fivespot.core.decision.observation import AGENT_STEP, BlockedEviction, StepKind
from fivespot.core.errors import FivespotError, Outdated
from fivespot.core.names import RECLAIM_HOLD


def step_of(action: act.Action) -> tuple[StepKind, str]:  # noqa: C901, PLR0912 - a table
    """Return the StepKind of an action, and its description to follow `could not` in a message."""
    match action:
        case act.Create():
            return StepKind.CREATE, f"create {action.role.value}"
        case act.Delete():
            kind = StepKind.DELETE_MACHINE if action.role is act.Role.MACHINE else StepKind.DELETE
            return kind, f"delete {action.role.value}"
        case act.EvictPod():
            return StepKind.EVICT, f"evict {action.namespace}/{action.name}"
        case act.WriteAgentConfig() | act.DeleteAgentConfig() | act.LabelNode():
            return StepKind.AGENT, f"{AGENT_STEP} of Node {action.node}"
        case act.SetTaints() | act.SetLabels():
            text = f"{'taint' if isinstance(action, act.SetTaints) else 'label'} node {action.node}"
        case act.ChangeNode():
            text = f"{action.step.value} Node {action.node}"
        case act.AddFinalizer() | act.RemoveFinalizer():
            text = f"{'add' if isinstance(action, act.AddFinalizer) else 'remove'} the finalizer"
        case act.DeletePod() | act.GiveUpPod():
            verb = "remove" if isinstance(action, act.DeletePod) else "give up"
            text = f"{verb} pod {action.namespace}/{action.name}"
        case act.DeleteNode():
            text = f"remove Node {action.node}"
        case act.Cordon() | act.Uncordon():
            text = f"{'cordon' if isinstance(action, act.Cordon) else 'uncordon'} Node {action.node}"
        case act.ClearReclaimRequest():
            text = f"clear the reclaim request on Node {action.node.name}"
        case act.SetCleanUpCommands():
            return StepKind.CORRECT_HOST, f"update {action.target.kind} {action.target.name}"
        case act.CopyHold():
            return StepKind.COPY_HOLD, f"update the annotation {RECLAIM_HOLD}"
        case (
            act.UnblockDeletion()
            | act.ForgetHost()
            | act.AdoptOwner()
            | act.AnnotateMachine()
            | act.LabelMachine()
        ):
            text = f"update {action.target.kind} {action.target.name}"
    return StepKind.OTHER, text


class StepFailed(FivespotError):  # noqa: N818 - the next observation has it as its Failure
    """An action failed.

    Attributes:
        reason: the API's reason, or NameConflict.
        retry_after: seconds to wait before the next try, if the server asks for a delay.
    """

    def __init__(
        self, action: act.Action, reason: str, message: str, retry_after: float | None = None
    ) -> None:
        self.kind, self.step = step_of(action)
        super().__init__(self.step, reason, message)
        self.reason = reason
        self.message = message
        self.retry_after = retry_after

    def __str__(self) -> str:
        return f"{self.step}: {self.message}"


@attrs.define(kw_only=True)
class Outcome:
    """The result of a decision's actions.

    Attributes:
        failed: the first failure. A failure in a required group takes the place of earlier ones.
        outdated: whether a precondition failed. The next reconcile sees the changed object.
        evicted: uids of pods that were deleted, or whose eviction was accepted.
        blocked: evictions that a PodDisruptionBudget or a webhook has put off.
        deleted_at: when the cluster has accepted each deletion, by the pod's uid, on the monotonic clock.
    """

    failed: StepFailed | None = None
    outdated: bool = False
    evicted: set[str] = attrs.field(factory=set)
    blocked: list[BlockedEviction] = attrs.field(factory=list)
    deleted_at: dict[str, float] = attrs.field(factory=dict)

    def add(self, group: act.Group, errors: Iterable[BaseException | None]) -> bool:
        """Record how each action of a group has ended. Return whether the next group may start.

        `errors` has None for an action that has succeeded. A failure or a failed precondition (`Outdated`)
        stops the later groups only if this group is `required`. Any other exception is raised again.
        """
        first_failure = None
        outdated = False
        for error in errors:
            if isinstance(error, StepFailed):
                first_failure = first_failure or error
            elif isinstance(error, Outdated):
                outdated = True
            elif error is not None:
                raise error
        self.outdated = self.outdated or outdated
        if first_failure is not None and (group.required or self.failed is None):
            self.failed = first_failure
        has_succeeded = first_failure is None and not outdated
        return has_succeeded or not group.required
