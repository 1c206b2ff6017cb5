"""What keeps the machines of a cluster from following their schedules: outages, and pauses."""

import attrs

from fivespot.cli.shared.health.rules.outages import Outages
from fivespot.core.library.pauses import Pauses
from fivespot.core.public.remarks import Remark


@attrs.frozen(kw_only=True)
class Obstacles:
    """The pauses and outages in one cluster.

    `unread` has the checks that could not be made, in addition to those in `outages`.
    """

    pauses: Pauses = attrs.field(factory=Pauses)
    unread: tuple[Remark, ...] = ()
    outages: Outages = attrs.field(factory=Outages)

    @property
    def unchecked(self) -> tuple[Remark, ...]:
        """The checks that could not be made."""
        return (*self.unread, *self.outages.unchecked, *self.outages.unread_without_leader)
