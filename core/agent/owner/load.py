"""`spec.reclaim.onLoad` on the host: the owner is there while the owner's control groups are busy.

The load is measured in these groups, and not as the host's load minus that of the pods. That difference would
count the kubelet, and each pull of an image, as the owner.
"""

from collections.abc import Mapping
from typing import Final, NamedTuple

import attrs

from fivespot.core.agent.owner.presence import PresenceSign
from fivespot.core.agent.resources.weights import OWNER_GROUP
from fivespot.core.protocol import features
from fivespot.core.protocol.request import reason_of_trigger

LOAD_GROUPS: Final = (
    OWNER_GROUP,  # logins, with their rootless containers
    "system.slice/docker-*.scope",  # Docker with the cgroup driver systemd
    "docker/*",  # with cgroupfs; Docker in a privileged pod has the same groups
    "machine.slice/libpod-*.scope",  # Podman as root
    "system.slice/*slurmstepd.scope",  # Slurm with cgroup v2
    "slurm",  # with v1
    "slurm_*",  # with v1, if built for several daemons on a host
)
"""The control groups in which people compute, as patterns."""
WINDOW: Final = 30
"""Seconds over which the load is averaged."""
BUSY: Final = reason_of_trigger(features.LOAD, "busy")
"""The reason of a request. It has no number, since everyone who can read the Node sees it."""


class _Total(NamedTuple):
    """The time of a reading, and the processor seconds of all groups from the first reading until then."""

    at: float
    used: float


@attrs.frozen
class ProcessorUsage:
    """The recent processor time of the owner's groups, in seconds.

    Attributes:
        counters: the total processor time of each group at the last reading.
        totals: one for each reading. Only the first one may be older than the window.
    """

    counters: Mapping[str, float] = attrs.Factory(dict)
    totals: tuple[_Total, ...] = ()

    def with_reading(self, now: float, counters: Mapping[str, float]) -> "ProcessorUsage":
        """Return the usage with another reading. A new or recreated control group counts from now on."""
        if self.totals and now - self.totals[-1].at > WINDOW:
            return ProcessorUsage().with_reading(now, counters)  # a suspend would dilute the next window
        used_before = self.totals[-1].used if self.totals else 0.0
        used_since = sum(
            max(0.0, counter - self.counters.get(group, counter)) for group, counter in counters.items()
        )
        totals = (*self.totals, _Total(now, used_since + used_before))
        count_before_window = sum(total.at <= now - WINDOW for total in totals)
        # Keep the last reading before the window, so that the readings cover all of it.
        first_needed = max(0, count_before_window - 1)
        return ProcessorUsage(counters, totals[first_needed:])

    @property
    def seconds(self) -> float:
        """The time that the readings cover."""
        return self.totals[-1].at - self.totals[0].at if self.totals else 0.0

    @property
    def used(self) -> float:
        """The processor seconds of the owner's control groups between the first and the last reading."""
        return self.totals[-1].used - self.totals[0].used if self.totals else 0.0

    @property
    def cores(self) -> float:
        """The owner's average load in cores over the last `WINDOW` seconds. Unmeasured time is idle."""
        return self.used / max(self.seconds, WINDOW)

    def presence_sign(self, limit: float) -> PresenceSign | None:
        """Return LOAD above `limit` cores. Otherwise UNKNOWN until `WINDOW` is measured, and then None."""
        if self.cores > limit:
            return PresenceSign.LOAD
        return PresenceSign.UNKNOWN if self.seconds < WINDOW else None


def load_text(cores: float, seconds: float, limit: float) -> str:
    """Return a text with the present load and its limit."""
    return f"{cores:.2f} cores over the last {seconds:.0f} s; the limit is {limit:g}"
