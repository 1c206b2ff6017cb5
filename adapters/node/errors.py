"""The error of a detector that cannot be opened."""

from fivespot.core.errors import FivespotError


class DetectorUnavailable(FivespotError):  # noqa: N818 - it states what is wrong
    """A detector does not work on this machine. The message names the reason and the remedy."""
