"""Whether the controller or a provider has a leader. Each command judges a Lease here."""

from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.public.remarks import Remark, info, warning

OLD_LEASE_REMEDY: Final = "if it runs with --no-leader-elect, delete this Lease"
_CLOCK_SKEW: Final = timedelta(seconds=30)


@attrs.frozen(kw_only=True)
class Lease:
    """The Lease of a controller or a provider.

    Attributes:
        holder: the identity that holds it; empty if it was released.
        renewed: the time of the last renewal, by the holder's clock.
        lasts: how long it is valid without a renewal.
        read_at: when it was read, by our clock.
    """

    namespace: str
    name: str
    holder: str
    renewed: datetime | None
    lasts: timedelta
    read_at: datetime

    @property
    def subject(self) -> str:
        """Name for messages."""
        return f"Lease {self.namespace}/{self.name}"

    @property
    def has_leader(self) -> bool:
        """Whether it is held, and was renewed in time, with an allowance for clock skew."""
        return bool(self.holder and self.renewed and self.read_at - self.renewed <= self.lasts + _CLOCK_SKEW)

    def checked(self, process: str) -> Remark:
        """Check that a `process`, "controller" or "provider", holds the Lease and still renews it."""
        if self.has_leader:
            return info("LeaseRenewed", self.subject, f"{self.holder} is the leader")
        fix = f"is a {process} running? see its log"
        if not self.holder:
            return warning("LeaseNotHeld", self.subject, f"no {process} is the leader", fix)
        since = f"since {self.renewed:%Y-%m-%dT%H:%M:%SZ}" if self.renewed is not None else "yet"
        text = f"{self.holder} is the leader, but has not renewed the Lease {since}"
        return warning("LeaseNotRenewed", self.subject, text, fix)


def leader(leases: Sequence[Lease], expected: str) -> list[Remark]:
    """Return an info for each of the controller's Leases that has a leader, or else warnings.

    `leases` are those of all namespaces. Without any, the leader is unknown, because a controller without
    leader election has no Lease. The warning then names the `expected` one, as `namespace/name`.
    """
    if not leases:
        text = "the Lease does not exist, so no controller may be running"
        fix = (
            "unless the controller runs with --no-leader-elect, start it, "
            "or name its Lease with --lease-name and --lease-namespace"
        )
        return [warning("LeaseNotFound", f"leader (Lease {expected})", text, fix)]
    if led := [each.checked("controller") for each in leases if each.has_leader]:
        return led
    effect = "without a leader, no machine joins or leaves"
    return [
        warning(it.code, it.subject, f"{it.text}; {effect}", f"{it.remedy}; {OLD_LEASE_REMEDY}")
        for it in (each.checked("controller") for each in leases)
    ]
