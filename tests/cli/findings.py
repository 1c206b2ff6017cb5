"""The findings of `status` for a fleet in memory, and Leases for the rules that need them."""

import inspect
from datetime import UTC, datetime, timedelta

from fivespot.cli.doctor.site import Site
from fivespot.cli.doctor.table import CHECKS
from fivespot.cli.shared.health.rules.checks import shortened
from fivespot.cli.shared.health.rules.leaders import Lease
from fivespot.cli.shared.views.rules.overview import Overview, of_cluster
from fivespot.core.library.fleet import Fleet
from fivespot.core.public.remarks import Level, Remark, by_severity

READ_AT = datetime(2026, 3, 2, 12, tzinfo=UTC)


def _findings(fleet: Fleet, now: datetime) -> list[Remark]:
    """Run the rows of the real table that send no request."""
    site = Site(connection=None, now=now, fleet=fleet)
    rows = (
        it
        for it in CHECKS
        if it.in_status and not any(map(inspect.iscoroutinefunction, (it.when, *it.reads)))
    )
    return [
        *shortened(
            found for it in rows if it.when(site) for found in it.rule(*(read(site) for read in it.reads))
        )
    ]


def needs_attention(fleet: Fleet, now: datetime) -> list[Remark]:
    """Return the failures and warnings."""
    return by_severity(each for each in _findings(fleet, now) if each.level >= Level.WARNING)


def checked_overview(fleet: Fleet, now: datetime) -> Overview:
    """Return the overview with its findings."""
    return of_cluster(fleet, now, _findings(fleet, now))


def lease(holder: str = "box_1", ago: int | None = 0, namespace: str = "ns", name: str = "leader") -> Lease:
    """Return a Lease of 15 s that was renewed `ago` seconds before it was read."""
    renewed = None if ago is None else READ_AT - timedelta(seconds=ago)
    lasts = timedelta(seconds=15)
    return Lease(namespace=namespace, name=name, holder=holder, renewed=renewed, lasts=lasts, read_at=READ_AT)
