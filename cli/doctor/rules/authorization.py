"""Find a cluster in which every pod is an administrator. No role, policy or consent protects owners there."""

from typing import Final

from fivespot.cli.doctor.rules.permissions import Right
from fivespot.cli.doctor.rules.scheduling import Object
from fivespot.core.kubernetes.distributions import MICROK8S_ENABLE_RBAC
from fivespot.core.public.remarks import Remark, warning

SUBJECT: Final = "authorization"
EVERYTHING: Final = Right("*", "*", "*")
ANY_ACCOUNT: Final = ("5spot-no-such-namespace", "no-such-account")
"""No binding names this ServiceAccount or its namespace, so it has only the rights that all of them have."""


def open_cluster_warnings(review: Object) -> list[Remark]:
    """Judge the status of the access `review` that asks whether ANY_ACCOUNT may do EVERYTHING."""
    if review.get("allowed") is True:
        return [_allowed_warning(review.get("reason", ""))]
    if error := review.get("evaluationError"):
        return [
            warning(
                "CouldNotCheck", SUBJECT, f"could not be checked: {error}", "see the log of the API server"
            )
        ]
    return []


def _allowed_warning(reason: str) -> Remark:
    text = (
        "every ServiceAccount may do everything, so each pod can get root on a lent host, "
        "and read its owner's files"
    )
    if reason:  # RBAC names the binding. AlwaysAllow gives no reason.
        fix = "give each workload the rights that it needs, and then remove this grant"
        return warning("ServiceAccountsUnrestricted", SUBJECT, f"{text} ({reason})", fix)
    fix = (
        "start the API server with --authorization-mode=Node,RBAC instead of AlwaysAllow; "
        f"on MicroK8s: {MICROK8S_ENABLE_RBAC}"
    )
    return warning("AuthorizationOff", SUBJECT, text, fix)
