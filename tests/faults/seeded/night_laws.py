"""Five laws of lending, checked from outside: by the servers' objects and logs, and by the metrics.

| law     | statement                                                              |
| ------- | ---------------------------------------------------------------------- |
| lending | only what can be taken back is lent                                    |
| force   | force needs present proof, and belongs to the host                     |
| faults  | a fault is a present difference                                        |
| drain   | every removal drains; a time-out ends the wait, and not the request    |
| time    | time counts from the cause, and what lasts is reported                 |

They hold for both ways of lending. `PlainNode` has the further invariants of `spec.node`.
"""

from __future__ import annotations

import asyncio
import math
from collections import defaultdict
from collections.abc import Callable
from datetime import datetime

from fivespot.adapters.apiserver.store import Revision
from fivespot.adapters.kube.client.resources import Object
from fivespot.core.names import CLAIMED_BY, OVERRIDE
from tests.faults.seeded.night import ALL, DRAIN, SHUTDOWN, Night
from tests.faults.seeded.office import annotations_of, has_hold
from tests.support.site.installer import address_of
from tests.support.site.plain_node import PlainNode, begins_a_loan, ends_a_loan
from tests.support.site.scenario import NOON
from tests.support.site.site import CAPI, HOSTS, MACHINES, SCHEDULES

TICK = 5.0
_BACK_OFF = 65.0
"""Seconds after a random fault in which the controller may still wait to repeat a request."""
_SOON = 30.0
_HEALS = 660.0
"""Seconds, more than the longest wait before a fault is checked again."""
_LASTS = 960.0
"""Seconds, more than the time that a host has to join."""
_RESET = _FIRST_BACK_OFF = 300.0
_SLACK = 3.0
"""Seconds: the API server rounds its times."""
_FAULTY_GAUGES = ("fivespot_machines_not_joining", "fivespot_machine_faults")


class NightLaws:
    """Watches a night. `broken` has the time of each violation.

    The limits of time count only while the weather is calm. A law that forbids an action applies once the
    controller has had a calm moment to read the facts.
    """

    def __init__(self, night: Night) -> None:
        self._night, self._here = night, night.here
        self.broken: dict[str, float] = {}
        self._calm_ticks: dict[str, int] = {}
        self._ticked: set[str] = set()
        self._owed: list[tuple[float, str, Callable[[], bool]]] = []
        self._due_since: dict[str, float] = {}
        self._failed_joins: defaultdict[str, list[float]] = defaultdict(list)
        for server in (self._here.management, self._here.child):
            server.world.store.listen(self._changed)

    async def run(self) -> None:
        """Check the laws that have a time limit, until cancelled."""
        while True:
            await asyncio.sleep(TICK)
            self._ticked.clear()
            for name, machine in self._night.machines().items():
                self._check(name, machine)
            self._calm_ticks = {what: n for what, n in self._calm_ticks.items() if what in self._ticked}
            while self._owed and self._owed[0][0] + _SOON < self._now():
                since, what, is_done = self._owed.pop(0)
                if self._calm_since(since) and not is_done():
                    self.report(what)

    def is_settled(self) -> bool:
        """Whether each machine has reached its target and reports that, and no Warning is missing."""
        machines = self._night.machines().items()
        return not self._owed and all(self._is_as_wanted(name, machine) for name, machine in machines)

    def look_back(self) -> None:
        """Check that the controller has let the child cluster answer each write, or a repetition of it."""
        writes, ends = self._here.child.writes, self._night.weather.ends.items()
        answered = {
            entry.asked
            for entry in writes
            if entry.code
            or any(end - fault.seconds - _SOON < _seconds(entry.instant) < end + 1 for fault, end in ends)
        }
        for asked in {entry.asked for entry in writes} - answered:
            self.report(f"drain: each request to {asked.verb} {asked.resource} {asked.name} is cancelled")

    def report(self, what: str) -> None:
        self.broken.setdefault(what, round(self._now(), 1))

    # What must happen in time

    def _check(self, name: str, machine: Object) -> None:
        night, here, address = self._night, self._here, address_of(machine)
        wanted, as_wanted = night.is_wanted(machine), here.condition("AsWanted", name).get("status")
        may_join = machine["spec"].get("enabled", True) and not night.is_killed(address)
        cut_off = night.is_cut_off(machine)
        self._for(f"{name} has a rival", holds=bool(self._rivals(name, address)))
        self._for(f"the owner of {name} waits", holds=night.owner_waits(machine))
        hidden = may_join and cut_off and as_wanted != "False"
        self._limit(f"lending: {name} does not report that it is cut off", _SOON, wrong=hidden)
        node = night.plain.get(name)
        stays = night.owner_waits(machine) and night.has_joined(name) and (node is None or node.consents)
        self._limit(f"force: {name} keeps a host whose owner waits", _SOON, wrong=stays)
        if has_hold({"status": machine.get("status", {})}) and address not in night.reclaimed:
            self.report(f"force: {name} is held, and its host was never reclaimed")
        healthy = not (night.faulty[name] or night.faulty[ALL])
        astray = healthy and not self._is_as_wanted(name, machine)
        self._limit(f"faults: {name} has no fault, and is not as wanted", _HEALS, wrong=astray)
        if node:
            self._check_plain_node(node, healthy=healthy, wanted=wanted)
        else:
            left = bool(here.node(name)) and not here.get(CAPI, name) and not cut_off
            self._limit(f"drain: the Node of {name} outlasts its Machine", DRAIN + _SOON, wrong=left)
        if self._for(f"{name} waits", holds=wanted and not night.has_joined(name)) > _LASTS:
            self._limit(f"time: no gauge counts {name}, which waits", _SOON, wrong=not self._counts_a_fault())
            unwarned = not night.weather.ends and not self._events(name, lambda e: e["type"] == "Warning")
            self._limit(f"time: no Warning names {name}, which waits", _SOON, wrong=unwarned)

    def _check_plain_node(self, node: PlainNode, *, healthy: bool, wanted: bool) -> None:
        name, at_goal = node.name, node.is_at(wanted=wanted)
        self._limit(f"plain Node: {name} misses its goal", SHUTDOWN + _SOON, wrong=healthy and not at_goal)
        untrue = node.untrue() if healthy and at_goal else ""
        self._limit(f"plain Node: the status of {name} has {untrue}", _SOON, wrong=bool(untrue))
        used = not node.is_lent and bool(node.pods())
        self._limit(f"plain Node: pods stay on the closed Node {name}", DRAIN + _SOON, wrong=used)

    def _is_as_wanted(self, name: str, machine: Object) -> bool:
        at_goal = (
            self._night.has_joined(name) if self._night.is_wanted(machine) else self._night.is_back(name)
        )
        return at_goal and self._here.condition("AsWanted", name).get("status") == "True"

    def _owe(self, what: str, is_done: Callable[[], bool]) -> None:
        """Check soon that the controller has reported something, unless a random fault may have lost that."""
        self._owed.append((self._now(), what, is_done))

    # What must never happen

    def _changed(self, change: Revision) -> None:
        name, old, new = change.key[1], change.old, change.new
        if change.resource == CAPI and (machine := self._night.machines().get(name)):
            if old is None:
                self._check_creation(name, machine)
            elif not _is_deleted(old) and _is_deleted(new):
                self._check_deletion(name, machine)
            if new and new["spec"].get("providerID"):
                self._failed_joins.pop(name, None)
        if name in self._night.plain and (machine := self._night.machines().get(name)):
            if begins_a_loan(change):
                self._check_creation(name, machine)
            elif ends_a_loan(change):
                self._check_deletion(name, machine)
        if change.resource == HOSTS and new is None and self._night.installer.users_of(address_of(old)):
            self.report(f"force: the deletion of {name} resets a host that is in use")
        if change.resource == MACHINES and old:
            self._check_machine(name, old, new)
        if change.resource in (MACHINES, SCHEDULES, "nodes"):
            self._note_causes()

    def _check_creation(self, name: str, machine: Object) -> None:
        needs_access = machine["spec"].keys() & {"reclaim", "killIfCommands", "nodeTaints"}
        if needs_access and self._night.is_cut_off(machine):
            self.report(f"lending: {name} joins while it is cut off")
        if self._is_known(f"{name} has a rival") and self._rivals(name, address_of(machine)):
            self.report(f"force: {name} is created for a host that is in use")
        if address_of(machine) in self._night.reclaimed or (
            self._is_known(f"the owner of {name} waits") and self._night.owner_waits(machine)
        ):
            self.report(f"force: {name} takes a host whose owner waits")
        earlier = self._failed_joins[name]
        if earlier and self._now() - earlier[-1] < _FIRST_BACK_OFF * 2 ** (len(earlier) - 1):
            self.report(f"time: {name} is replaced without a back-off")
        earlier.append(self._now())

    def _check_deletion(self, name: str, machine: Object) -> None:
        night, pods = self._night, self._night.pods_on(name)
        if night.is_wanted(machine) and night.is_cut_off(machine):
            self.report(f"lending: {name} leaves because it is cut off")
        if not (self._here.get(CAPI, name) or {}).get("status", {}).get("conditions"):
            self._failed_joins.pop(name, None)  # the back-off of other failures begins at the failure
        writes = night.cluster_of(name).child.writes
        asked = {entry.asked.name for entry in writes if entry.asked.subresource == "eviction"}
        undrained = any(pod["metadata"]["name"] not in asked for pod in pods)
        urgent = night.owner_waits(machine) or name in night.switched_off
        if undrained and not urgent and self._calm_since(self._now() - SHUTDOWN):
            self.report(f"drain: {name} is deleted, and its pods were not evicted")
        if address_of(machine) in night.reclaimed and name in self._due_since:
            self._expect_latency(self._now() - self._due_since[name])

    def _check_machine(self, name: str, old: Object, new: Object | None) -> None:
        if new is None:
            if name in self._night.plain:
                self._check_left(self._night.plain[name])
            elif name in self._night.switched_off and self._calm_since(0):
                self._owe(
                    f"lending: {name} is gone, and no Warning says how to clean its host up",
                    lambda: self._events(name, lambda e: e["type"] == "Warning" and "k0s reset" in e["note"]),
                )
            return
        if OVERRIDE in annotations_of(old) and OVERRIDE not in annotations_of(new):
            self._owe(
                f"force: no Event says that the override of {name} is removed",
                lambda: self._events(name, lambda event: event["reason"] == "OverrideRemoved"),
            )
        if (deadline := new.get("status", {}).get("returnDeadline")) and name in self._due_since:
            allowed = _RESET + (0 if self._night.owner_waits(new) else SHUTDOWN) + _SLACK
            if _seconds(datetime.fromisoformat(deadline)) > self._due_since[name] + allowed:
                self.report(f"time: the deadline of {name} does not count from its cause")

    def _check_left(self, node: PlainNode) -> None:
        if node.is_lent:
            self.report(f"plain Node: {node.name} is gone, and its Node is lent for ever")
        if self._calm_since(0):
            self._owe(
                f"plain Node: {node.name} is gone, and no Event says how to open its Node",
                lambda: self._events(node.name, lambda event: "kubectl taint node" in event["note"]),
            )

    def _note_causes(self) -> None:
        for name, machine in self._night.machines().items():
            # A Node that no machine has claimed yet is not lent, so it is not due back either.
            node = self._night.plain.get(name)
            if self._night.is_wanted(machine) or (node and CLAIMED_BY not in annotations_of(node.body)):
                self._due_since.pop(name, None)
            else:
                self._due_since.setdefault(name, self._now())

    def _expect_latency(self, seconds: float) -> None:
        """Check the figure that the controller records once it has the response to its deletion."""
        if (metrics := self._night.controller.metrics) is None:
            return

        def recorded(part: str) -> float:
            return metrics.registry.get_sample_value(f"fivespot_reclaim_latency_seconds_{part}") or 0

        def check(count: float, total: float) -> None:
            if recorded("count") == count + 1 and abs(recorded("sum") - total - seconds) > _SLACK:
                self.report("time: the latency of a reclaim does not count from its request")

        asyncio.get_running_loop().call_later(1, check, recorded("count"), recorded("sum"))

    # Facts

    def _rivals(self, name: str, address: str) -> list[str]:
        hosts = self._here.management.world.store.items(HOSTS)
        return [key[1] for key, host in hosts if key[1] != name and address_of(host) == address]

    def _events(self, name: str, matches: Callable[[Object], bool]) -> bool:
        events = self._here.management.world.store.items("events.events.k8s.io")
        return any(event["regarding"]["name"] == name and matches(event) for _, event in events)

    def _counts_a_fault(self) -> bool:
        metrics = self._night.controller.metrics
        families = metrics.registry.collect() if metrics is not None else ()
        return any(s.value for family in families if family.name in _FAULTY_GAUGES for s in family.samples)

    def _now(self) -> float:
        return self._here.clock.monotonic()

    def _calm_since(self, time: float) -> bool:
        """Whether no random fault has had an effect since then."""
        return max(self._night.weather.ends.values(), default=-math.inf) + _BACK_OFF < time

    def _for(self, what: str, *, holds: bool) -> float:
        """Return for how many calm seconds something has been true. Call this once in each tick."""
        if not holds:
            return 0
        self._ticked.add(what)
        self._calm_ticks[what] = self._calm_ticks.get(what, 0) + self._calm_since(self._now())
        return self._calm_ticks[what] * TICK

    def _is_known(self, what: str) -> bool:
        return self._calm_ticks.get(what, 0) > 1

    def _limit(self, what: str, seconds: float, *, wrong: bool) -> None:
        if self._for(what, holds=wrong) > seconds:
            self.report(what)


def _seconds(instant: datetime) -> float:
    return (instant - NOON).total_seconds()


def _is_deleted(item: Object | None) -> bool:
    return item is None or "deletionTimestamp" in item["metadata"]
