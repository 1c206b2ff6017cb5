"""A row of the table of checks, and the one loop that runs rows."""

import inspect
from collections.abc import Callable, Iterable, Sequence
from enum import Enum, StrEnum, auto
from typing import Any

import attrs

from fivespot.adapters.kube.client.errors import Forbidden, NotFound
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.cli.doctor.site import Site
from fivespot.cli.shared.health.unchecked import could_not_check, not_checked
from fivespot.core.errors import FivespotError
from fivespot.core.public.remarks import Remark, info

type Read = Callable[[Site], Any]
"""Returns a value for a check. It is async if it sends a request, and raises FivespotError if that fails."""


class Section(StrEnum):
    """A part of the report of `doctor`, in its order. The checks of NODES also run on each child cluster."""

    MANAGEMENT = "management cluster"
    MACHINES = "machines"
    CLUSTER_API = "Cluster API"
    PERMISSIONS = "permissions"
    SCHEDULES = "schedules"
    NODES = "Nodes of this cluster"


class IfDenied(Enum):
    """What `doctor` says if the user lacks the permission for a read. `status` always warns."""

    WARN = auto()
    WARN_UNLESS_CONTROLLER = auto()
    """The controller's account needs no such permission."""
    NOTHING = auto()
    """Another check reports it, or the shipped roles lack it on purpose."""


@attrs.frozen
class Check:
    """One check.

    Attributes:
        subject: names the check if a read fails; rows with one subject share that warning.
            `{lease}` is replaced by the name of the controller's Lease.
        rule: a pure function that returns remarks. It gets the result of each of `reads`, in their order.
        when: whether the check applies. If not, nothing is read.
        in_doctor, in_status: the commands that show it.
    """

    section: Section
    subject: str
    rule: Callable[..., Iterable[Remark]]
    reads: tuple[Read, ...] = ()
    when: Read = attrs.field(default=lambda _site: True, kw_only=True)
    if_denied: IfDenied = attrs.field(default=IfDenied.WARN, kw_only=True)
    in_doctor: bool = attrs.field(default=True, kw_only=True)
    in_status: bool = attrs.field(default=False, kw_only=True)


async def run_checks(checks: Iterable[Check], site: Site) -> list[Remark]:
    """Return the results of the checks that apply. A failed read gives one remark for its subject."""
    results: list[Remark] = []
    unread = set()
    for check in checks:
        if not (check.in_doctor if site.for_doctor else check.in_status):
            continue
        try:
            if await _value(check.when, site):
                results += check.rule(*[await _value(read, site) for read in check.reads])
        except FivespotError as error:
            if check.subject not in unread and (remark := _on_failed_read(check, error, site)):
                unread.add(check.subject)
                results.append(remark)
    return results


def listed(resource: Resource) -> Read:
    """Return the read of a kind's objects in all namespaces. A kind that the cluster lacks has none."""

    async def objects(site: Site) -> Sequence[Object]:
        try:
            return (await site.connection.listed(resource)).items
        except NotFound:
            return ()

    return objects


def optional(read: Read) -> Read:
    """Return a read that gives None if `read` fails, for a check that can do without it."""

    async def or_none(site: Site) -> Any:
        try:
            return await _value(read, site)
        except FivespotError:
            return None

    return or_none


async def _value(read: Read, site: Site) -> Any:
    value = read(site)
    return await value if inspect.isawaitable(value) else value


def _on_failed_read(check: Check, error: FivespotError, site: Site) -> Remark | None:
    subject = check.subject.format(lease=site.connection.lease)
    if not site.for_doctor:
        return not_checked(subject, error)
    if isinstance(error, Forbidden):
        if check.if_denied is IfDenied.NOTHING:
            return None
        if check.if_denied is IfDenied.WARN_UNLESS_CONTROLLER and site.is_controller:
            return info("CheckSkipped", subject, "not checked: only other accounts may read them")
    return could_not_check(subject, error)
