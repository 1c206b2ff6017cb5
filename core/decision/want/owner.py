"""What a host says about its owner between two loans. Only a Node that stays registered can say anything."""

from datetime import datetime
from typing import Final, NamedTuple


class Owner(NamedTuple):
    """The owner of a host.

    Attributes:
        reason, message: why the owner needs the host; empty if the owner does not, or nothing says so.
        until: the end of `5spot-agent request --until`; None without such a request.
        is_read: whether the Node was read, so that it would show such a request.
        is_away: whether the agent has confirmed an absence of `spec.reclaim.awayFor` since the last loan.
        check_at: when the question may need its renewal, or when it or its answer expires.
    """

    reason: str = ""
    message: str = ""
    until: datetime | None = None
    is_read: bool = False
    is_away: bool = False
    check_at: datetime | None = None


SILENT: Final = Owner()
