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
        """The checks that could not be made. If there are any, `5spot status` does not say all is well."""
        # Unreadable Nodes count only if no controller leads. A leader reports a Node that it cannot read as a
        # fault of the machine, with more detail.
        nodes = self.outages.unread_nodes if self.outages.no_leader else ()
        return (*self.unread, *self.outages.unchecked, *nodes)
