"""Whether a machine may touch the Node that it names: with the Node's consent, or to finish a loan."""

from typing import Final, NamedTuple

from fivespot.core import names
from fivespot.core.api import reasons
from fivespot.core.api.common import Metadata
from fivespot.core.api.machine_status import Decider
from fivespot.core.decision.observation import MachineView, NodeView
from fivespot.core.decision.plain_node import messages
from fivespot.core.kubernetes.distributions import CONTROL_PLANE_LABELS
from fivespot.core.kubernetes.system_uuid import is_same_computer
from fivespot.core.protocol.node_metadata import has_capi_metadata

NODE_LEFT_ALONE_REASONS: Final = frozenset({reasons.NO_CONSENT, reasons.NODE_REFUSED, reasons.NODE_NOT_FOUND})
"""The reasons of a machine that does not touch the Node of its `spec.node`."""


class Refusal(NamedTuple):
    """Why a Node is left alone."""

    reason: str
    message: str


def is_of_cluster_api(node: NodeView) -> bool:
    """Whether Cluster API or k0smotron has marked the Node as a Machine's."""
    return has_capi_metadata(node.labels, node.annotations)


def why_never_lent(node: NodeView) -> str:
    """Return why no machine may lend this Node, whatever its consent; empty if one may."""
    if role := next((label for label in CONTROL_PLANE_LABELS if label in node.labels), None):
        return messages.of_control_plane(node.name, role)
    if is_of_cluster_api(node):
        return messages.of_cluster_api(node.name)
    return ""


def refusal(machine: Metadata, node: NodeView) -> Refusal | None:
    """Return why the machine may not lend the Node; None if it may open and close it."""
    if why := why_never_lent(node):
        return Refusal(reasons.NODE_REFUSED, why)
    consent = node.labels.get(names.CONSENT_LABEL)
    if consent != machine.namespace:
        return Refusal(
            reasons.NO_CONSENT, messages.no_consent(node.name, machine.namespace, other=bool(consent))
        )
    # If two machines name this Node, the one that claimed it first keeps it.
    if (lender := lender_of(node)) not in ("", machine.key):
        return Refusal(reasons.NODE_REFUSED, messages.claimed(node.name, lender))
    return None


def lender_of(node: NodeView) -> str:
    """Return `namespace/name` of the machine that has claimed the Node; empty if none has.

    A claim counts only if its machine is in the namespace that the consent label names.
    """
    consent = node.labels.get(names.CONSENT_LABEL)
    claimed_by = node.annotations.get(names.CLAIMED_BY_ANNOTATION, "")
    return claimed_by if consent and claimed_by.startswith(f"{consent}/") else ""


def must_finish_loan(machine: MachineView, node: NodeView) -> bool:
    """Whether the machine has to close and drain the Node, although the Node does not consent."""
    return _has_withdrawn_consent(machine, node) or has_returned(machine, node)


def _has_withdrawn_consent(machine: MachineView, node: NodeView) -> bool:
    """Whether the Node has withdrawn its consent from the machine's namespace during the machine's loan.

    A kubelet may be able to write the claim, so that alone proves nothing. The proof is the uid in
    `status.lastNode`: the controller writes it only for a Node that consents, before a loan begins.
    """
    recorded = machine.status.last_node
    return (
        node.labels.get(names.CONSENT_LABEL) != machine.metadata.namespace
        and recorded is not None
        and recorded.uid == node.uid
        and _records_loan(machine, node)
        and not why_never_lent(node)
    )


def has_returned(machine: MachineView, node: NodeView) -> bool:
    """Whether the computer of `status.lastNode` has registered again without a label, and is not drained yet.

    Such a Node counts as lent even with our taint, because pods outlast a short absence of their Node. The
    drain leaves a claim without `lent-since`. So it happens once, and a person can then open the Node.
    """
    recorded = machine.status.last_node
    return (
        names.CONSENT_LABEL not in node.labels
        and recorded is not None
        and recorded.uid != node.uid
        and recorded.name == node.name
        and is_same_computer(recorded.system_uuid, node.system_uuid)
        and (names.CLAIMED_BY_ANNOTATION not in node.annotations or _records_loan(machine, node))
        and not why_never_lent(node)
    )


def _records_loan(machine: MachineView, node: NodeView) -> bool:
    is_claimed = node.annotations.get(names.CLAIMED_BY_ANNOTATION) == machine.metadata.key
    return is_claimed and names.LENT_SINCE in node.annotations


def is_finishing_loan(machine: MachineView) -> bool:
    """Whether the stored status says that the loan ends because the Node does not consent."""
    return machine.status.decided_by == Decider.NO_CONSENT.value


def why_loan_is_finished(machine: MachineView, node: NodeView | None = None) -> str:
    """Return the message of the rule `NoConsent` about `node`, or else about `status.nodeRef`."""
    recorded = machine.status.last_node
    drained = node or machine.status.node_ref
    is_new_node = recorded is not None and drained is not None and recorded.uid != drained.uid
    message = messages.returned_without_consent if is_new_node else messages.consent_withdrawn
    return message(machine.intent.node_name, machine.metadata.namespace)


def may_touch(machine: MachineView, node: NodeView) -> bool:
    """Whether the machine may change the Node, and end its pods."""
    return refusal(machine.metadata, node) is None or must_finish_loan(machine, node)
