"""Judge the results of access reviews."""

from collections.abc import Sequence
from typing import Final

import attrs

from fivespot.cli.doctor.rules.permissions import Right, denials
from fivespot.core.api import reasons
from fivespot.core.public.remarks import Remark, failure, info, warning

SUBJECT: Final = "permissions"


@attrs.frozen(kw_only=True)
class Access:
    """Which of some rights the API server denies to a user.

    Attributes:
        is_own: whether that is the user who runs the command.
        count: the number of rights that were reviewed.
        remedy: how to grant them all; empty if each result is to show its RBAC rule.
    """

    user: str
    is_own: bool
    count: int
    denied: Sequence[Right]
    remedy: str = ""


def check_access(access: Access, subject: str = SUBJECT) -> list[Remark]:
    """Return one info, or a result for each resource with a missing right: a warning if that is optional."""
    if not access.denied:
        return [info("PermissionsGranted", subject, f"all {access.count} are granted to {access.user}")]
    required = [right for right in access.denied if not right.effect_if_denied]
    optional = [right for right in access.denied if right.effect_if_denied]
    prefix = "" if access.is_own else f"{access.user} "
    return [
        report(reasons.PERMISSION_DENIED, subject, prefix + missing, access.remedy or fix)
        for report, rights in ((failure, required), (warning, optional))
        for missing, fix in denials(rights)
    ]
