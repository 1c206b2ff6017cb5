"""The context of a machine with a plain Node."""

from datetime import datetime
from typing import ClassVar

import attrs

from fivespot.core.decision.context import ReconcileContext


@attrs.define(kw_only=True, eq=False)
class PlainContext(ReconcileContext):
    """The context. `lent_since` is the beginning of the loan; as in status if the Node cannot be read."""

    is_reset: ClassVar[bool] = False

    lent_since: datetime | None

    @property
    def keeps_host(self) -> bool:
        """Whether the Node is open, about to open, or being drained."""
        return self.lent_since is not None

    @property
    def loan_began(self) -> datetime | None:
        """`lent_since`."""
        return self.lent_since
