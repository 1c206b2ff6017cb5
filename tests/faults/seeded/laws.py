"""The four guarantees of docs/reclaim.md, checked from outside: by the stored objects and the metrics.

They hold for both ways of lending. `PlainNode` has the further invariants of `spec.node`.
"""

import asyncio
from collections.abc import Callable

from fivespot.cli.sandbox.apiserver.store import Revision
from fivespot.core.names import EXCLUDE_NODE_DRAINING, RECLAIM_HOLD, RECLAIM_REQUESTED
from tests.faults.seeded.office import (
    CLOSED,
    NEIGHBOUR,
    OF_REQUESTS,
    OF_SERVERS,
    RECLAIMED,
    TWIN,
    Office,
    OfficeDesk,
    annotations_of,
    has_hold,
)
from tests.faults.seeded.plain_node_laws import skips_the_kubelet
from tests.faults.seeded.random_faults import Fault
from tests.support.faultyapi.server import WRITES
from tests.support.site.plain_node import begins_a_loan
from tests.support.site.site import CAPI, CLUSTER, HOSTS, MACHINES
from tests.support.site.standins import CLUSTERS

_TICK = 0.5
_PROMPTLY = 5.0
_ANYWAY = 15.0
"""Seconds in which the work stops while a fault lasts: a few requests may time out first."""
_POD_STOP_WAIT = 3.5
_TOO_LONG = 360.0
"""The shutdown time-out of the desks, five minutes for the reset, and a back-off."""


class Laws:
    """Watches an office. `broken` has the time of each violation."""

    def __init__(self, office: Office) -> None:
        self._office, self._here = office, office.here
        self._since: dict[str, float] = {}
        self.broken: dict[str, float] = {}
        for server in (self._here.management, self._here.child):
            server.world.store.listen(self._changed)
        for desk in office.desks.values():
            if desk.plain:
                desk.plain.report = self.report

    async def run(self) -> None:
        """Check the laws that have a time limit, until cancelled."""
        while True:
            leaders = len(self._office.deployment.leaders)
            self._limit("two replicas lead", 0, wrong=leaders > 1)
            self._limit("law 2: no replica leads", 40, wrong=not leaders and not self._lasts(_of_server))
            for desk in self._office.desks.values():
                due = bool(leaders) and desk.wanted_back is not None
                (self._check_morning if desk.fate == CLOSED else self._check_urgent)(desk, due=due)
                self._check_report(desk, due=due)
            await asyncio.sleep(_TICK)

    def _check_urgent(self, desk: OfficeDesk, *, due: bool) -> None:
        name, calm = desk.name, not self._lasts(_of_server)
        due = due and (desk.fate != RECLAIMED or desk.held or self._office.is_requested(desk))
        works = due and self._works(name) and not self._is_being_reset(name)
        self._limit(f"law 1: work goes on on {name}", _ANYWAY, wrong=works and not self._excused(desk))
        self._limit(f"law 2: work goes on on {name}", _PROMPTLY, wrong=works and calm)
        if node := desk.plain:
            stays = due and calm and node.is_lent
            self._limit(f"law 2: {name} stays lent", _PROMPTLY + _POD_STOP_WAIT, wrong=stays)
            return
        stays = (
            due
            and calm
            and bool(self._here.get(CAPI, name))
            and not (self._paused() or self._is_being_reset(name))
        )
        self._limit(f"law 2: the Machine of {name} stays", _PROMPTLY + _POD_STOP_WAIT, wrong=stays)
        quiet = not self._office.weather.ends
        self._limit(
            f"law 1: the Node of {name} stays", _PROMPTLY, wrong=due and quiet and bool(self._here.node(name))
        )

    def _check_morning(self, desk: OfficeDesk, *, due: bool) -> None:
        waits = due and self._here.phase(desk.name) == "Active" and not desk.provider_silent
        alone = all(fault.kind == NEIGHBOUR for fault in self._office.weather.ends)
        self._limit(f"the removal of {desk.name} waits for another namespace", 2, wrong=waits and alone)

    def _check_report(self, desk: OfficeDesk, *, due: bool) -> None:
        here, name = self._here, desk.name
        due = due and (desk.fate != RECLAIMED or desk.held) and self._is_lent(name)
        unwritable = self._lasts(
            lambda fault: _of_server(fault) and not fault.cluster and fault.verb != "delete"
        )
        if self._for(f"{name} is lent", holds=due and not unwritable) <= _TOO_LONG:
            return
        events = (event for _, event in here.management.world.store.items("events.events.k8s.io"))
        registry = self._office.deployment.leaders[0].metrics.registry
        signs = {
            "condition": here.condition("ReturnedOnTime", name).get("status") == "False",
            "Warning": any(
                e["reason"] == "LentTooLong" and e["metadata"]["name"].startswith(name) for e in events
            ),
            "gauge": registry.get_sample_value("fivespot_machines_lent_too_long"),
        }
        for sign in (sign for sign, shown in signs.items() if not shown):
            self.report(f"law 4: no {sign} says that {name} is lent too long")
        del self._since[f"{name} is lent"]

    def _changed(self, change: Revision) -> None:
        if change.resource == "pods" and change.new and skips_the_kubelet(change.new):
            desk = self._office.desks.get(change.new["spec"]["nodeName"])
            if desk and desk.plain:
                self.report(f"plain Node: a pod of {desk.name} vanishes before its kubelet confirms")
        desk = self._office.desks[RECLAIMED]
        if (change.resource, change.key[1], change.old) == (CAPI, TWIN, None) and (
            desk.held or self._here.get(CAPI, RECLAIMED)
        ):
            self.report("law 3: a second machine takes a host that is held or in use")
        if (named := self._office.desks.get(change.key[1])) and named.fate == RECLAIMED:
            self._check_hold(named, change)

    def _check_hold(self, desk: OfficeDesk, change: Revision) -> None:
        holds = change.resource == MACHINES and bool(change.new) and has_hold(change.new)
        if desk.wanted_back is None:
            if holds and desk.plain and not has_hold(change.old or {}):
                self.report("plain Node: a request on a closed Node starts a hold")
            return
        desk.held = desk.held or holds
        joins = (change.resource == CAPI and change.old is None) or begins_a_loan(change)
        if joins and desk.held:
            self.report(f"law 3: the held host of {desk.name} joins")
        if change.resource != "nodes" or RECLAIM_REQUESTED not in annotations_of(change.old or {}):
            return
        erased = change.new and RECLAIM_REQUESTED not in annotations_of(change.new)
        # The patch that ends the loan of a plain Node stores the hold there. It counts like that in status.
        desk.held = desk.held or RECLAIM_HOLD in annotations_of(change.new or {})
        if erased and not desk.held and not begins_a_loan(change):
            self.report(f"law 3: the request of {desk.name} is erased before its hold is stored")
        if not change.new and self._works(desk.name) and not self._lasts(_of_child):
            self.report("law 1: the Node is deleted under a running pod")

    def _excused(self, desk: OfficeDesk) -> bool:
        """Whether the child cluster has a fault, or the leader could not yet read what the owner wants."""
        known = max(desk.joined, self._office.deployment.leaders[0].started) + _PROMPTLY
        unseen = desk.fate != RECLAIMED or any(
            _blinds(fault) and fault.at < known for fault in self._office.weather.ends
        )
        of_its_cluster = _of_own_nodes if desk.plain and desk.plain.own else _of_child
        return self._lasts(of_its_cluster) or (unseen and self._lasts(_blinds))

    def _is_lent(self, name: str) -> bool:
        node = self._office.desks[name].plain
        return node.is_lent if node else bool(self._here.get(HOSTS, name))

    def _works(self, name: str) -> bool:
        if node := self._office.desks[name].plain:
            return node.is_lent and bool(node.pods())
        pods = (
            pod for _, pod in self._here.child.world.store.items("pods") if pod["spec"]["nodeName"] == name
        )
        return bool(self._here.get(HOSTS, name)) and any(
            "deletionTimestamp" not in pod["metadata"] for pod in pods
        )

    def _is_being_reset(self, name: str) -> bool:
        capi = self._here.get(CAPI, name) or {"metadata": {}}
        undrained = EXCLUDE_NODE_DRAINING in annotations_of(capi) or not self._works(name)
        return "deletionTimestamp" in capi["metadata"] and undrained and not self._paused()

    def _paused(self) -> bool:
        return bool((self._here.get(CLUSTERS, CLUSTER) or {})["spec"].get("paused"))

    def _lasts(self, matches: Callable[[Fault], bool]) -> bool:
        now = self._here.clock.monotonic()
        return any(matches(fault) for fault, end in self._office.weather.ends.items() if end > now - _TICK)

    def _for(self, what: str, *, holds: bool) -> float:
        """Return for how many seconds in a row something has been true."""
        if not holds:
            self._since.pop(what, None)
            return 0
        now = self._here.clock.monotonic()
        return now - self._since.setdefault(what, now)

    def _limit(self, what: str, seconds: float, *, wrong: bool) -> None:
        if self._for(what, holds=wrong) > max(0, seconds - _TICK / 2):
            self.report(what)

    def report(self, what: str) -> None:
        self.broken.setdefault(what, round(self._here.clock.monotonic(), 1))


def _of_server(fault: Fault) -> bool:
    return fault.kind in OF_SERVERS


def _of_child(fault: Fault) -> bool:
    return _of_server(fault) and fault.cluster > 0


def _of_own_nodes(fault: Fault) -> bool:
    """Whether a fault affects the Nodes and pods of the management cluster."""
    return _of_server(fault) and not fault.cluster and not (fault.kind in OF_REQUESTS and fault.resource)


def _blinds(fault: Fault) -> bool:
    """Whether a fault affects reads of the management cluster."""
    return (
        _of_server(fault) and not fault.cluster and not (fault.kind in OF_REQUESTS and fault.verb in WRITES)
    )
