"""What keeps the machines of a cluster from following their schedules: a missing leader, and pauses."""

from collections.abc import Sequence

import attrs

from fivespot.core.tools.doctor.checks import Diagnosis, Grade, warning
from fivespot.core.tools.pauses import Pauses


@attrs.frozen(kw_only=True)
class Obstacles:
    """The obstacles in one cluster.

    Attributes:
        no_leader: empty if a controller leads, or if that is unknown.
        unchecked: the checks that could not be made. With any, `status` gives no all-clear.
    """

    pauses: Pauses = attrs.field(factory=Pauses)
    no_leader: tuple[Diagnosis, ...] = ()
    unchecked: tuple[Diagnosis, ...] = ()


def missing_leader(leases: Sequence[Diagnosis]) -> tuple[Diagnosis, ...]:
    """Return the findings about the Leases of all namespaces, unless one of them has a leader."""
    if any(each.level is Grade.OK for each in leases):
        return ()
    effect = "without a leader, no machine joins or leaves"
    old = "if it runs with --no-leader-elect, delete this Lease"
    return tuple(warning(it.subject, f"{it.message}; {effect}", f"{it.fix}; {old}") for it in leases)


def no_lease(name: str) -> Diagnosis:
    """Return that the leader is unknown. A controller without leader election has no Lease."""
    fix = (
        "none, if the controller runs with --no-leader-elect; else start it, "
        "or name its Lease with --lease-name and --lease-namespace"
    )
    return warning(f"leader (Lease {name})", "the Lease does not exist, so no controller may be running", fix)
