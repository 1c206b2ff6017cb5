"""The context of a machine with a plain Node."""

from datetime import datetime
from typing import ClassVar

import attrs

from fivespot.core.decision.context import ReconcileContext
from fivespot.core.names import RECLAIM_HOLD


@attrs.define(kw_only=True, eq=False)
class PlainContext(ReconcileContext):
    """The context of a reconcile for a machine with a plain Node.

    Attributes:
        lent_since: the beginning of the loan; as in status if the Node cannot be read.
        taint_was_removed: whether another program has removed our taint, during a drain or after it.
    """

    resets_host_after_loan: ClassVar[bool] = False

    lent_since: datetime | None
    taint_was_removed: bool

    @property
    def loan_goes_on(self) -> bool:
        """Whether the Node is open, about to open, or being drained."""
        return self.lent_since is not None

    @property
    def loan_began_at(self) -> datetime | None:
        """When the present loan began; None without one."""
        return self.lent_since

    @property
    def hold_copy_on_node(self) -> str | None:
        """The text of the Node's annotation that copies a hold from status; None without one.

        Also None if the Node is lent: a person has opened it since the reclaim, which ends the hold.
        """
        node = self.joined_node
        if node is None or self.loan_goes_on:
            return None
        return node.annotations.get(RECLAIM_HOLD)
