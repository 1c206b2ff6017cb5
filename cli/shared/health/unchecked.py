"""The warning for a check whose read has failed."""

from fivespot.adapters.kube.client.errors import ApiError, Forbidden
from fivespot.core.errors import FivespotError, denial_of
from fivespot.core.public.remarks import Remark, warning


def could_not_check(subject: str, error: FivespotError) -> Remark:
    """Return the warning that a check was not possible."""
    fact, advice = (error.fact, error.advice()) if isinstance(error, ApiError) else (str(error), "")
    text = f"could not be checked: {fact}"
    return warning("CouldNotCheck", subject, text, advice or "try again", denial=denial_of(error))


def not_checked(subject: str, error: FivespotError) -> Remark:
    """Return the warning that a check was skipped, because a read has failed.

    The text for a missing permission is short, because a user with rights in only one namespace sees it in
    every run of `status`.
    """
    if isinstance(error, Forbidden):
        return warning(
            "CouldNotCheck",
            subject,
            "could not be checked: you lack the permission",
            error.advice(),
            denial=error.denial,
        )
    return could_not_check(subject, error)
