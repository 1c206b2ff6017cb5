"""The laws that hold in every phase and for both ways of lending, checked from outside.

| law     | statement                                                                                |
| ------- | ---------------------------------------------------------------------------------------- |
| spec    | a Node has the list, taints and question of its spec, also in a drain and in its queue   |
| request | a request ends every borrower's pod, also on a closed Node                               |
| views   | neither status, `explain` nor the forecast announces a loan before the last cause ends   |
| pool    | the lent hosts of a cluster's pool equal a count from its Nodes, and it has no name      |

The spec waits during a pause and an urgent removal. A request spares the pods of DaemonSets. On a closed
Node it starts no hold, so a loan that begins replaces it.
"""

from collections.abc import Iterator
from datetime import datetime, timedelta

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.store import Revision
from fivespot.core import names
from fivespot.core.agent.config.node_list import config_in_annotation
from fivespot.core.agent.node import node_state
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.want.override import Override, override_of
from fivespot.core.library.explanation import explain
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.simulation.run import simulate
from fivespot.core.protocol.request import KEEP_REASON
from tests.faults.seeded.night import ALL, Night
from tests.faults.seeded.office import annotations_of
from tests.faults.seeded.plain_node_laws import is_let_go, is_running
from tests.faults.seeded.referee import SOON, Referee
from tests.support import pools
from tests.support.site.plain_node import begins_a_loan
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import SCHEDULES

OUR_TAINTS = "example.org/"
"""The beginning of each key in `nodeTaints`."""
PROMPTLY = 10.0
_LENT = (Phase.PENDING, Phase.ACTIVE)
_OF_THE_OWNER = ("process-match", "desktop-session", "the owner was there")


class PhaseLaws:
    """Watches the machines of a night, and reports to its referee."""

    def __init__(self, night: Night, referee: Referee) -> None:
        self._night, self._here, self._referee = night, night.here, referee
        self._doomed: dict[str, set[str]] = {}
        """The pods that each Node had when it got a request. The controller may remove that too early."""
        self._early: dict[str, tuple[object, list[str]]] = {}
        """The views that were wrong about each machine, and the state that they have read."""
        for server in (self._here.management, self._here.child):
            server.world.store.listen(self._changed)

    def check(self) -> None:
        """Check the laws. Call this once in each tick."""
        night = self._night
        for name, machine in night.machines().items():
            node = self._here.node(name)
            if not node or is_let_go(machine) or not night.is_in_reach(name, machine):
                continue
            self._check_request(name, machine)
            if not (night.faulty[name] or night.faulty[ALL]):
                for what in self._differences(name, machine, node):
                    self._referee.limit(f"spec: Node {name} has the wrong {what}", SOON, wrong=True)
        for name, machine in night.machines().items():
            for view in self._early_views(name, machine):
                self._referee.limit(f"views: {view} announces a loan of {name} too early", SOON, wrong=True)
        self._check_pools()

    def _check_pools(self) -> None:
        night = self._night
        for server in (self._here.management, self._here.child):
            lent_there = (
                it for name, it in night.machines().items() if night.cluster_of(name).child is server
            )
            if all(map(night.is_cut_off, lent_there)) or not server.world.namespace(names.SYSTEM_NAMESPACE):
                continue
            published, counted = pools.published(server).get("lent"), pools.count_from_nodes(server)
            self._referee.limit(f"pool: it has {published}, not {counted}", SOON, wrong=published != counted)
            if words := pools.strange_words(server):
                self._referee.report(f"pool: it has the words {words}")

    # spec

    def _differences(self, name: str, machine: Object, node: Object) -> Iterator[str]:
        night, spec, marks = self._night, machine["spec"], annotations_of(node)
        lent = night.plain[name].is_lent if name in night.plain else night.has_joined(name)
        urgent = spec.get("killSwitch") or names.RECLAIM_REQUESTED in marks
        if (
            names.CAPI_PAUSED_ANNOTATION in annotations_of(machine)
            or (lent and urgent)
            or not (lent or name in night.plain)
        ):
            return
        listed = (
            config_in_annotation(marks[names.AGENT_CONFIG_ANNOTATION]).match_commands
            if names.AGENT_CONFIG_ANNOTATION in marks
            else ()
        )
        if set(listed) != set(spec.get("killIfCommands", ())):
            yield "list"
        found = {it["key"] for it in node["spec"].get("taints") or () if it["key"].startswith(OUR_TAINTS)}
        if found != {it["key"] for it in spec.get("nodeTaints", ())}:
            yield "taints"
        away_for, now = spec.get("reclaim", {}).get("awayFor"), self._here.clock.now()
        free = not (node_state(node).is_kept(now) or needs_release(machine))
        due = bool(away_for) and free and is_offered(night, machine)
        asked = node_state(node).asks_if_owner_is_away(now)
        if marks.get(names.AWAY_FOR_ANNOTATION) != away_for or (asked != due and is_steady(machine)):
            yield "question"

    # request

    def _changed(self, change: Revision) -> None:
        if change.resource != "nodes":
            return
        name = change.key[1]
        before, after = (annotations_of(each or {}) for each in (change.old, change.new))
        if change.new is None or begins_a_loan(change):
            self._doomed.pop(name, None)
        elif names.RECLAIM_REQUESTED in after and names.RECLAIM_REQUESTED not in before:
            self._doomed[name] = self._running(name)

    def forget_requests(self) -> None:
        """Expect nothing of the requests that a restore has lost."""
        self._doomed.clear()

    def _check_request(self, name: str, machine: Object) -> None:
        if not machine["spec"].keys() & {"reclaim", "killIfCommands"}:
            return
        pods = self._running(name)
        if names.RECLAIM_REQUESTED not in annotations_of(self._here.node(name)):
            pods &= self._doomed.get(name, set())
        limit = 2 * SOON if name in self._night.slowed else PROMPTLY
        for pod in pods:
            self._referee.limit(f"request: pod {pod} outlasts the request for {name}", limit, wrong=True)

    def _running(self, name: str) -> set[str]:
        return {pod["metadata"]["name"] for pod in self._night.pods_on(name) if is_running(pod)}

    # views

    def _early_views(self, name: str, machine: Object) -> list[str]:
        node, now = self._here.node(name), self._here.clock.now()
        held = machine.get("status", {}).get("reclaim", {}).get("holdUntil")
        ends = [node_state(node).kept_until] if node else []
        if held and needs_release(machine) and names.RECLAIM_RELEASE not in annotations_of(machine):
            ends.append(datetime.fromisoformat(held))
        if (end := max(filter(None, ends), default=now)) <= now + timedelta(seconds=1):
            return []
        # The views take more time than all other laws.
        state = machine["metadata"]["resourceVersion"], end
        if self._early.get(name, (None,))[0] != state:
            self._early[name] = state, [view for view, at in self._announced(name, machine, end) if at < end]
        return self._early[name][1]

    def _announced(self, name: str, machine: Object, end: datetime) -> Iterator[tuple[str, datetime]]:
        """Yield each view with the times at which it says that the machine is lent."""
        status, now, key = machine.get("status", {}), self._here.clock.now(), f"{NAMESPACE}/{name}"
        if "nextTransition" in status:
            yield "status.nextTransition", datetime.fromisoformat(status["nextTransition"])
        schedule = self._here.get(SCHEDULES, machine["spec"]["schedule"]["name"])
        fleet = Fleet.from_documents([machine, *filter(None, [schedule])], strict=False)
        if until := explain(fleet, key, now, stored=True).until:
            yield "explain", until
        if explain(fleet, key, last := end - timedelta(seconds=1)).target.up:
            yield "explain --at", last
        forecast = simulate(fleet, start=now, end=end)
        yield from (("the forecast", it.at) for it in forecast.changes if it.after in _LENT and it.at > now)


def is_offered(night: Night, machine: Object) -> bool:
    """Whether the operator and the provider want a machine, whatever its owner does."""
    override = override_of(annotations_of(machine))
    if isinstance(override, Override) and override.active and override.applies(night.here.clock.now()):
        return not machine["spec"].get("killSwitch") and "deletionTimestamp" not in machine["metadata"]
    return night.is_wanted(machine)


def needs_release(machine: Object) -> bool:
    """Whether a machine has a reclaim that neither the owner's absence nor the end of a keeping ends."""
    record = machine.get("status", {}).get("reclaim", {})
    if "state" not in record or record["reason"] == KEEP_REASON:
        return False
    away_for = machine["spec"].get("reclaim", {}).get("awayFor")
    return away_for is None or not record["reason"].startswith(_OF_THE_OWNER)


def is_steady(machine: Object) -> bool:
    """Whether the controller follows the provider. It does not after too many unannounced changes."""
    return "ignoredAnswer" not in machine.get("status", {}).get("spotSchedule", {})
