"""Nights in which a desk stops or falls silent, under stand-ins for Kubernetes' controllers.

A seed chooses the pods, some mishaps, and what else happens while the desk then stays off.

| law      | statement                                                                                     |
| -------- | --------------------------------------------------------------------------------------------- |
| first    | on a silent Node, Kubernetes is never the first to delete a pod that has started              |
| only     | we delete a pod for its Node's silence only when Kubernetes is about to                       |
| breeding | on a stopping or silent host, we delete at most ten pods for each replica                     |
| given up | only a Job's pod that has opted in, without an attached volume, after its short deletion      |
| not held | each such pod is given up when its toleration has ended                                       |
"""

import asyncio
from collections import Counter
from datetime import datetime
from random import Random

import pytest

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.store import Key, Revision
from fivespot.core.names import RECLAIM_REQUESTED
from tests.support.heartbeats import heartbeat
from tests.support.site.borrowers import OPTS_IN, Borrowers, attach_volume
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.node_controllers import UNREACHABLE, NodeControllers, tolerated_seconds
from tests.support.site.scenario import DESK
from tests.support.sizes import seeds

TOLERATIONS = (60, 120, 300, 900)
HEAD_START = 11.5
"""Ten seconds, and the second to which a taint's time is rounded."""
NOTICED_AFTER = 45
"""Seconds until Kubernetes notices that a kubelet is silent."""
MAY_BE_GIVEN_UP = ("opted", "shared", "pinnedjob")


class SilenceLaws:
    """Checks each change of a pod, and reports to the lab."""

    def __init__(self, here: Lab, kubernetes: NodeControllers, borrowers: Borrowers) -> None:
        self.ours: Counter[str] = Counter()
        """Our deletions since the host last answered, by app."""
        self.lost_timers: dict[Key, float] = {}
        self.controller_started_at = 0.0
        self._here, self._kubernetes, self._borrowers = here, kubernetes, borrowers
        here.child.world.store.listen(self._changed)

    def silent_for(self) -> float:
        """Return the age of the NoExecute taint `unreachable`; negative without it."""
        taints = self._here.node().get("spec", {}).get("taints") or ()
        if (UNREACHABLE, "NoExecute") not in [(it["key"], it["effect"]) for it in taints]:
            return -1
        return (self._here.clock.now() - datetime.fromisoformat(self._kubernetes.tainted_at)).total_seconds()

    def _changed(self, change: Revision) -> None:
        if change.resource != "pods" or change.old is None:
            return
        old, new = change.old, change.new
        if not _is_deleted(old) and (new is None or _is_deleted(new)) and self._here.node():
            self._deleted(change.key, old)
        if new is not None and old["status"]["phase"] != "Failed" == new["status"]["phase"]:
            self._given_up(new)

    def _deleted(self, key: Key, pod: Object) -> None:
        now, app = asyncio.get_running_loop().time(), pod["metadata"]["labels"]["app"]
        if key in self._kubernetes.deleted:
            could_act = self.silent_for() > 2 and now > self.controller_started_at + 2
            self._require(f"first: {key}", not (could_act and pod["status"]["phase"] == "Running"))
            return
        if "tolerate that no longer" in str(pod["status"]):
            timer = self._kubernetes.timers.get(key)
            # Nothing tells the controller that a timer is lost until its time has passed.
            due = timer.when() if timer else self.lost_timers.get(key, 0) + 3
            own_end = tolerated_seconds(pod, UNREACHABLE) - self.silent_for()
            is_due = 0 <= due - now <= HEAD_START + 3 * (timer is None)
            self._require(f"only: {key}", is_due or (app in MAY_BE_GIVEN_UP and -3 <= own_end <= HEAD_START))
        if self.silent_for() >= 0 or "host-stops" in str(self._here.node()["metadata"]):
            self.ours[app] += 1
            self._require(f"breeding: {app}", self.ours[app] <= 10 * self._borrowers.replicas.get(app, 1))

    def _given_up(self, pod: Object) -> None:
        meta = pod["metadata"]
        holds = (
            meta["labels"]["app"] in MAY_BE_GIVEN_UP
            and meta.get("deletionGracePeriodSeconds", 3) <= 2
            and self.silent_for() >= tolerated_seconds(pod, UNREACHABLE)
            and "DisruptionTarget" in str(pod["status"]["conditions"])
        )
        self._require(f"given up: {meta['name']}", holds)
        self.ours[meta["labels"]["app"]] += 1
        self._require("breeding: pinnedjob", self.ours["pinnedjob"] <= 10)

    def _require(self, law: str, holds: bool) -> None:
        if not holds:
            self._here.broken.append(f"{law}, at {self._here.clock.now():%H:%M:%S}")


class Night:
    def __init__(self, here: Lab, chance: Random) -> None:
        self.here, self.chance = here, chance
        self.kubernetes = NodeControllers(here.child)
        self.borrowers = Borrowers(here)
        self.laws = SilenceLaws(here, self.kubernetes, self.borrowers)
        self._rounds = 0

    def tolerates(self) -> dict[str, int]:
        return {taint: self.chance.choice(TOLERATIONS) for taint in ("unreachable", "not_ready")}

    async def answer_and_take_pods(self) -> None:
        self.here.node_wakes()
        self.say()
        self.laws.ours.clear()
        await self.here.rest(5)
        self._rounds += 1
        for app, template in {
            "opted": {"labels": OPTS_IN},
            "shared": {"labels": OPTS_IN, "claims": ["nfs"]},
            "attached": {"labels": OPTS_IN, "claims": ["nfs", "disk"]},
            "nojob": {"labels": OPTS_IN, "kind": "ReplicaSet"},
            "plain": {},
        }.items():
            if all(map(_is_deleted, self.borrowers.pods(app))):
                self.borrowers.add(f"{app}-{self._rounds}", **template, **self.tolerates())
        await self.here.rest(5)

    def say(self, *words: str) -> None:
        self.here.change_node(annotations=heartbeat("java", self.here.clock.now(), *words))

    async def pause(self, shortest: float, longest: float) -> None:
        await self.here.rest(self.chance.uniform(shortest, longest))

    async def restart_controller(self, down_for: float = 2) -> None:
        self.laws.controller_started_at = asyncio.get_running_loop().time() + down_for
        await self.here.kill_controller()
        await self.here.rest(down_for)
        await self.here.start_controller()

    # How the host falls silent

    async def loses_power(self) -> None:
        self.here.others.asleep.add(DESK)
        await self.here.rest(NOTICED_AFTER)
        self.here.node_is_silent()

    async def suspends(self) -> None:
        self.say("host-stops")
        await self.pause(0, 4.5)
        await self.loses_power()

    async def hangs(self) -> None:
        self.here.node_is_not_ready()
        await self.pause(5, 200)
        if self.chance.random() < 0.5:
            await self.restart_controller()
        await self.loses_power()

    # What else happens

    async def nothing(self) -> None:
        pass

    async def control_plane_restarts(self) -> None:
        self.laws.lost_timers = {key: timer.when() for key, timer in self.kubernetes.timers.items()}
        self.kubernetes.stop()
        await self.restart_controller(self.chance.uniform(30, 600))
        await self.pause(0, 20)
        self.kubernetes.start()

    async def taint_is_repeated(self) -> None:
        for _ in range(2):
            await self.here.rest(1)
            self.kubernetes.repeat_taints()
        for _ in range(40):
            await self.pause(5, 40)
            self.kubernetes.repeat_taints()

    async def morning(self) -> None:
        self.here.schedule(active=False)

    async def kill_switch(self) -> None:
        self.here.edit(killSwitch=True)

    async def reclaim(self) -> None:
        self.here.change_node(annotations={RECLAIM_REQUESTED: "true"})


def _is_deleted(pod: Object) -> bool:
    return "deletionTimestamp" in pod["metadata"]


@pytest.mark.ci(6)
@pytest.mark.parametrize("seed", seeds(1, 15))
@pytest.mark.usefixtures("way")
@story_of_a_lab
async def test_silent_desk_costs_no_more_than_it_must(here: Lab, seed: int) -> None:
    night = Night(here, chance := Random(f"silence {seed}"))
    here.add_agent_namespace()
    await here.start_controller()
    here.add_machine(killIfCommands=["java"], reclaim={"requireAgent": False})
    await here.until_phase("Active")
    attach_volume(here, "disk")
    night.borrowers.pin("web", chance.randint(1, 3), kind="ReplicaSet", unreachable=chance.choice((120, 300)))
    night.borrowers.pin("pinnedjob", labels=OPTS_IN, unreachable=60)
    falls_silent = (night.loses_power, night.hangs, night.suspends)
    for _ in range(2):
        await night.answer_and_take_pods()
        await chance.choice(falls_silent)()
        await night.pause(0, 150)
        await chance.choice((night.nothing, night.restart_controller, night.control_plane_restarts))()
        await night.pause(5, 400)

    await night.answer_and_take_pods()
    await falls_silent[seed % 3]()
    await night.pause(0, 100)
    # Cluster API keeps the Node for as long as its provider waits for the host.
    here.others.adopts = False
    ends = (
        night.morning,
        night.kill_switch,
        night.reclaim,
        night.control_plane_restarts,
        night.taint_is_repeated,
    )
    await ends[seed % 5]()
    await here.rest(max(TOLERATIONS) + 15)
    waiting = [pod for app in ("opted", "shared") for pod in night.borrowers.pods(app)]
    assert {pod["status"]["phase"] for pod in waiting} <= {"Failed"}, "not held"
    await night.restart_controller()
    await here.rest(300)
    night.kubernetes.stop()
