"""The errors of a configuration with which the agent cannot work."""

from fivespot.core.errors import FivespotError


class UnusableConfig(FivespotError):  # noqa: N818 - it states a fact about the file
    """The configuration file is missing, unreadable or refused; the message names it and says what to do."""


class NothingToMatch(UnusableConfig):
    """There is no configuration, or it has no pattern."""
