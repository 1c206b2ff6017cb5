"""The warning for a check whose read has failed."""

from fivespot.adapters.kube.client.errors import ApiError, Forbidden
from fivespot.core.errors import FivespotError
from fivespot.core.public.remarks import Remark, warning


def could_not_check(subject: str, error: FivespotError) -> Remark:
    """Return the warning that a check was not possible."""
    fix = error.advice() if isinstance(error, ApiError) else ""
    text = f"could not be checked: {error}".removesuffix(f"; {fix}")  # an ApiError ends with its advice
    return warning("CouldNotCheck", subject, text, fix or "try again")


def not_checked(subject: str, error: ApiError) -> Remark:
    """Return the warning that a check was skipped, because a read has failed.

    The text for a missing permission is short, because a user with rights in only one namespace sees it in
    every run of `doctor`.
    """
    if isinstance(error, Forbidden):
        return warning(
            "CouldNotCheck", subject, "could not be checked: you lack the permission", error.advice()
        )
    return could_not_check(subject, error)
