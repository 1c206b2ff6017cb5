"""The warning for a check whose read has failed."""

from fivespot.adapters.kube.client.errors import ApiError, Forbidden
from fivespot.cli.shared.health.rules.checks import CheckResult, warning
from fivespot.core.errors import FivespotError


def could_not_check(subject: str, error: FivespotError) -> CheckResult:
    """Return the warning that a check was not possible."""
    fix = error.advice() if isinstance(error, ApiError) else ""
    return warning(subject, f"could not be checked: {error}", fix or "try again")


def not_checked(subject: str, error: ApiError) -> CheckResult:
    """Return the warning that a check was skipped, because a read has failed.

    The text for a missing permission is short, because a user with rights in only one namespace sees it in
    every run of `doctor`.
    """
    if isinstance(error, Forbidden):
        return warning(subject, "could not be checked: you lack the permission", error.advice())
    return could_not_check(subject, error)
