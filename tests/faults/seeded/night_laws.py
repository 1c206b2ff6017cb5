"""Six laws of lending, checked from outside: by the servers' objects and logs, and by the metrics.

| law     | statement                                                              |
| ------- | ---------------------------------------------------------------------- |
| lending | only what may be lent, and can be taken back, is lent                  |
| force   | force needs present proof, and belongs to the host                     |
| faults  | a fault is a present difference                                        |
| drain   | every removal drains; a time-out ends the wait, and not the request    |
| time    | time counts from the cause, and what lasts is reported                 |
| peace   | no write is repeated in a loop, and no other namespace is named        |

They hold for both ways of lending, like those of `phase_laws.py`. `plain_node_laws.py` adds `spec.node`.
"""

import asyncio
from collections import defaultdict

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.store import Revision
from fivespot.core.names import CLAIMED_BY_ANNOTATION, LENT_LABEL_AND_TAINT, OVERRIDE
from tests.faults.seeded.night import ALL, DRAIN, SHUTDOWN, UPSTAIRS, Night
from tests.faults.seeded.office import annotations_of, has_hold
from tests.faults.seeded.phase_laws import PROMPTLY, PhaseLaws
from tests.faults.seeded.plain_node_laws import PlainNodeLaws, is_let_go, is_running
from tests.faults.seeded.referee import SLACK, SOON, TICK, Referee, seconds_of
from tests.support.site.installer import address_of
from tests.support.site.plain_node import CLOSED, begins_a_loan, ends_a_loan
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import CAPI, HOSTS, MACHINES, SCHEDULES

_HEALS = 660.0
"""Seconds, more than the longest wait before a fault is checked again."""
_LASTS = 960.0
"""Seconds, more than the time that a host has to join."""
_RESET = _FIRST_BACK_OFF = 300.0
_LOOP, _LOOP_SECONDS = 40, 120.0
"""So many changes of one Node within so many seconds are a loop. Half of them are the other program's."""
_FAULTY_GAUGES = ("fivespot_machines_not_joining", "fivespot_machine_faults")


class NightLaws(Referee):
    """Watches a night."""

    def __init__(self, night: Night) -> None:
        super().__init__(night)
        self._here = night.here
        self._plain = PlainNodeLaws(night, self)
        self._phases = PhaseLaws(night, self)
        self._node_changes: defaultdict[tuple[str, object], list[float]] = defaultdict(list)
        self._joining: set[str] = set()
        self._due_since: dict[str, float] = {}
        self._failed_joins: defaultdict[str, list[float]] = defaultdict(list)
        for server in (self._here.management, self._here.child):
            server.world.store.listen(self._changed)

    async def run(self) -> None:
        """Check the laws that have a time limit, until cancelled."""
        while True:
            await asyncio.sleep(TICK)
            for name, machine in self._night.machines().items():
                if not is_let_go(machine):
                    self._check(name, machine)
            self._plain.check()
            self._phases.check()
            self.end_tick()

    def is_settled(self) -> bool:
        """Whether each machine has reached its target and reports that, and no Warning is missing."""
        machines = self._night.machines().items()
        return not self.owed and all(self._is_as_wanted(name, machine) for name, machine in machines)

    def assert_invariants(self) -> None:
        """Check that the controller has let the child cluster answer each write, or a repetition of it."""
        writes, ends = self._here.child.writes, self._night.weather.ends.items()
        answered = {
            entry.asked
            for entry in writes
            if entry.code
            or any(end - fault.seconds - SOON < seconds_of(entry.instant) < end + 1 for fault, end in ends)
        }
        for asked in {entry.asked for entry in writes} - answered:
            self.report(f"drain: each request to {asked.verb} {asked.resource} {asked.name} is cancelled")

    # What must happen in time

    def _check(self, name: str, machine: Object) -> None:
        night, here, address = self._night, self._here, address_of(machine)
        wanted, as_wanted = night.is_wanted(machine), here.condition("AsWanted", name).get("status")
        may_join = machine["spec"].get("enabled", True) and not night.is_killed(address)
        cut_off = night.is_cut_off(machine)
        self.lasts(f"{name} has a rival", holds=bool(self._rivals(name, address)))
        self.lasts(f"the owner of {name} waits", holds=night.owner_waits(machine))
        self.lasts(f"{name} may not be lent", holds=not night.may_be_lent(machine))
        hidden = may_join and cut_off and as_wanted != "False"
        self.limit(f"lending: {name} does not report that it is cut off", SOON, wrong=hidden)
        if not wanted and night.is_in_reach(name, machine):
            self._check_return(name, machine)
        held = has_hold({"status": machine.get("status", {})}) and address not in night.reclaimed
        self.limit(f"force: {name} is held, and its host is not reclaimed", TICK, wrong=held)
        healthy = not (night.faulty[name] or night.faulty[ALL])
        astray = healthy and not self._is_as_wanted(name, machine)
        self.limit(f"faults: {name} has no fault, and is not as wanted", _HEALS, wrong=astray)
        if name not in night.plain:
            left = bool(here.node(name)) and not here.get(CAPI, name) and not cut_off
            self.limit(f"drain: the Node of {name} outlasts its Machine", DRAIN + SOON, wrong=left)
        if self.lasts(f"{name} waits", holds=wanted and not night.has_joined(name)) > _LASTS:
            self.limit(f"time: no gauge counts {name}, which waits", SOON, wrong=not self._counts_a_fault())
            unwarned = not night.weather.ends and not self._night.has_event(
                name, lambda e: e["type"] == "Warning"
            )
            self.limit(f"time: no Warning names {name}, which waits", SOON, wrong=unwarned)

    def _check_return(self, name: str, machine: Object) -> None:
        """A host that is not wanted comes back, whatever other fault its machine has."""
        night = self._night
        lent = night.plain[name].is_lent if name in night.plain else night.has_joined(name)
        self.limit(f"lending: {name} keeps a host that is not wanted", SHUTDOWN + 2 * SOON, wrong=lent)
        if night.owner_waits(machine):
            self.limit(f"force: {name} keeps a host whose owner waits", SOON, wrong=night.has_joined(name))
            limit = 2 * SOON if name in night.slowed else PROMPTLY
            for pod in filter(is_running, night.pods_on(name)):
                self.limit(
                    f"force: pod {pod['metadata']['name']} runs while the owner waits", limit, wrong=True
                )

    def _is_as_wanted(self, name: str, machine: Object) -> bool:
        night, wanted = self._night, self._night.is_wanted(machine)
        if node := night.plain.get(name):
            at_goal = node.is_at(wanted=wanted)
        else:
            at_goal = night.has_joined(name) if wanted else night.is_back(name)
        return at_goal and self._here.condition("AsWanted", name).get("status") == "True"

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
        if change.resource == "nodes" and old and new:
            self._check_node(name, change)
        if change.resource == HOSTS and new is None and self._night.installer.users_of(address_of(old)):
            self.report(f"force: the deletion of {name} resets a host that is in use")
        if change.resource == MACHINES and old and change.key[0] == NAMESPACE:
            self._check_machine(name, old, new)
        if change.resource in (MACHINES, SCHEDULES, "nodes"):
            self._note_causes()

    def _check_node(self, name: str, change: Revision) -> None:
        # The waits between repeats are in memory, so each process begins without them.
        times = self._node_changes[name, self._night.controller.metrics]
        times.append(self.now())
        if len(times) > _LOOP and self.now() - times[-_LOOP] < _LOOP_SECONDS:
            self.report(f"peace: Node {name} is written in a loop")
        node, machine = self._night.plain.get(name), self._night.machines().get(name)
        if node is None or machine is None or node.by_user:
            return
        if begins_a_loan(change):
            self._check_creation(name, machine)
        elif ends_a_loan(change):
            self._check_deletion(name, machine)
        elif _signs_of_a_loan(change.new) - _signs_of_a_loan(change.old):
            self._check_gate(name, machine)

    def _check_gate(self, name: str, machine: Object) -> None:
        night = self._night
        barred = self.is_known(f"{name} may not be lent") and not night.may_be_lent(machine)
        if barred or not night.answer_for(machine):
            self.report(f"lending: {name} is lent without a valid answer that wants it")
        needs_access = machine["spec"].keys() & {"node", "reclaim", "killIfCommands", "nodeTaints"}
        if needs_access and night.is_cut_off(machine):
            self.report(f"lending: {name} joins while it is cut off")

    def _check_creation(self, name: str, machine: Object) -> None:
        self._check_gate(name, machine)
        if self.is_known(f"{name} has a rival") and self._rivals(name, address_of(machine)):
            self.report(f"force: {name} is created for a host that is in use")
        if address_of(machine) in self._night.reclaimed or (
            self.is_known(f"the owner of {name} waits") and self._night.owner_waits(machine)
        ):
            self.report(f"force: {name} takes a host whose owner waits")
        earlier = self._failed_joins[name]
        if earlier and self.now() - earlier[-1] < _FIRST_BACK_OFF * 2 ** (len(earlier) - 1):
            self.report(f"time: {name} is replaced without a back-off")
        earlier.append(self.now())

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
        if undrained and not urgent and self.calm_since(self.now() - SHUTDOWN):
            self.report(f"drain: {name} is deleted, and its pods were not evicted")
        if address_of(machine) in night.reclaimed and name in self._due_since:
            self._expect_latency(self.now() - self._due_since[name])

    def _check_machine(self, name: str, old: Object, new: Object | None) -> None:
        if new is None:
            if name not in self._night.plain and name in self._night.switched_off and self.calm_since(0):
                self.owe(
                    f"lending: {name} is gone, and no Warning says how to clean its host up",
                    lambda: self._night.has_event(
                        name, lambda e: e["type"] == "Warning" and "k0s reset" in e["note"]
                    ),
                )
            return
        failures = [each.get("status", {}).get("failedJoins", 0) for each in (old, new)]
        if failures[1] > failures[0] and name not in self._joining:
            self.report(f"faults: {name} counts a failed join, and was not wanted")
        if UPSTAIRS in str(new.get("status")):
            self.report(f"peace: the status of {name} names another namespace")
        if new.get("status", {}).get("phase") == "Active" and not self._night.answer_for(new):
            self.report(f"lending: {name} is Active, and its schedule has never answered")
        if OVERRIDE in annotations_of(old) and OVERRIDE not in annotations_of(new):
            self.owe(
                f"force: no Event says that the override of {name} is removed",
                lambda: self._night.has_event(name, lambda event: event["reason"] == "OverrideRemoved"),
            )
        if (deadline := new.get("status", {}).get("returnDeadline")) and name in self._due_since:
            allowed = _RESET + (0 if self._night.owner_waits(new) else SHUTDOWN) + SLACK
            if seconds_of(deadline) > self._due_since[name] + allowed:
                self.report(f"time: the deadline of {name} does not count from its cause")

    def _note_causes(self) -> None:
        for name, machine in self._night.machines().items():
            if self._night.is_wanted(machine):
                self._joining.add(name)
            elif self._here.phase(name) == "Active":
                self._joining.discard(name)
            # A Node that no machine has claimed yet is not lent, so it is not due back either.
            node = self._night.plain.get(name)
            if self._night.is_wanted(machine) or (
                node and CLAIMED_BY_ANNOTATION not in annotations_of(node.body)
            ):
                self._due_since.pop(name, None)
            else:
                self._due_since.setdefault(name, self.now())

    def _expect_latency(self, seconds: float) -> None:
        """Check the figure that the controller records once it has the response to its deletion."""
        if (metrics := self._night.controller.metrics) is None:
            return

        def recorded(part: str) -> float:
            return metrics.registry.get_sample_value(f"fivespot_reclaim_latency_seconds_{part}") or 0

        def check(count: float, total: float) -> None:
            if recorded("count") == count + 1 and abs(recorded("sum") - total - seconds) > SLACK:
                self.report("time: the latency of a reclaim does not count from its request")

        asyncio.get_running_loop().call_later(1, check, recorded("count"), recorded("sum"))

    # Facts

    def _rivals(self, name: str, address: str) -> list[str]:
        hosts = self._here.management.world.store.items(HOSTS)
        return [key[1] for key, host in hosts if key[1] != name and address_of(host) == address]

    def _counts_a_fault(self) -> bool:
        metrics = self._night.controller.metrics
        families = metrics.registry.collect() if metrics is not None else ()
        return any(s.value for family in families if family.name in _FAULTY_GAUGES for s in family.samples)


def _signs_of_a_loan(node: Object) -> set[str]:
    opened = set() if CLOSED in (node["spec"].get("taints") or ()) else {"open"}
    return opened | {LENT_LABEL_AND_TAINT}.intersection(node["metadata"].get("labels") or ())


def _is_deleted(item: Object | None) -> bool:
    return item is None or "deletionTimestamp" in item["metadata"]
