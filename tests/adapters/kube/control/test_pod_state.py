"""The cache ends up with the server's pods, whether a list arrives before or after a watch event."""

from random import Random

import pytest

from fivespot.adapters.kube.client.frames import WatchEvent
from fivespot.adapters.kube.control.machine.pods.state import Listed, PodsByNode
from fivespot.core.decision.knowledge import Present, Unknown
from tests.support.sizes import seeds

FOLLOWED = ("a", "b", "c")


def pod(name, node="a", version=1, phase="Running"):
    metadata = {"name": name, "namespace": "jobs", "uid": name, "resourceVersion": str(version)}
    return {"metadata": metadata, "spec": {"nodeName": node}, "status": {"phase": phase}}


def listed(*pods, keeps_succeeded=True):
    state = PodsByNode()
    state.follow("a", keeps_succeeded=keeps_succeeded)
    state.begin_list("a")
    state.apply_list("a", pods, "10", cached=False)
    return state


def phases(state, node="a"):
    return {it.value.name: it.value.running for it in state.pods(node)}


class Cluster:
    """A server's history, a watch that lags behind it, and lists whose responses are under way."""

    def __init__(self, chance):
        self.chance, self.state = chance, PodsByNode()
        self.events, self.worlds = [], [{}]
        self.due, self.sent = dict.fromkeys(FOLLOWED, True), {}
        for node in FOLLOWED:
            self.state.follow(node, keeps_succeeded=True)

    def change(self):
        node = self.chance.choice([*FOLLOWED, "other"])
        name, world = f"{node}{self.chance.randrange(3)}", dict(self.worlds[-1])
        body = pod(name, node, len(self.worlds), self.chance.choice(["Pending", "Running"]))
        kind = self.chance.choice(["MODIFIED", "DELETED"]) if world.pop(name, None) else "ADDED"
        self.worlds.append(world if kind == "DELETED" else world | {name: body})
        self.events.append(WatchEvent(kind, body))

    def deliver(self):
        if self.state.version is not None and int(self.state.version) < len(self.events):
            self.state.apply_event(self.events[int(self.state.version)])

    def send(self):
        if self.due:
            node = self.chance.choice(list(self.due))
            cached = self.due.pop(node)
            self.state.begin_list(node)
            self.sent[node] = max(0, len(self.events) - (self.chance.randrange(6) if cached else 0)), cached

    def answer(self):
        if self.sent:
            node = self.chance.choice(list(self.sent))
            version, cached = self.sent.pop(node)
            result = self.state.apply_list(node, self.on(node, version), str(version), cached=cached)
            if result in (Listed.BEHIND, Listed.VOID):
                self.due[node] = False

    def expire(self):
        self.state.drop_version()
        self.due |= {node: True for node in FOLLOWED if node not in self.sent}

    def on(self, node, version=-1):
        return [it for it in self.worlds[version].values() if it["spec"]["nodeName"] == node]


@pytest.mark.parametrize("seed", seeds(3, 20))
def test_cache_ends_with_the_pods_of_the_server(seed):
    chance = Random(seed)
    for _ in range(100):
        here = Cluster(chance)
        steps = [here.change, here.deliver, here.send, here.answer, here.expire]
        for step in chance.choices(steps, [10, 10, 4, 3, 1], k=chance.randrange(80)):
            step()
        while here.due or here.sent or int(here.state.version) < len(here.events):
            chance.choice([here.deliver, here.send, here.answer])()
        for node in FOLLOWED:
            expected = {it["metadata"]["name"]: it["status"]["phase"] == "Running" for it in here.on(node)}
            assert phases(here.state, node) == expected
        assert here.state.pods("other") is None


def test_event_that_the_list_contains_revives_no_pod():
    state = listed()
    assert state.apply_event(WatchEvent("ADDED", pod("gone", version=9))) is None
    assert phases(state) == {}


def test_change_that_no_decision_reads_is_no_change():
    state = listed(pod("job"))
    assert state.apply_event(WatchEvent("MODIFIED", pod("job", version=11))) is None
    assert state.apply_event(WatchEvent("MODIFIED", pod("job", version=12, phase="Failed"))) == "a"


def test_unreadable_pod_is_unknown_until_it_is_corrected():
    wrong = pod("job")
    wrong["metadata"]["deletionTimestamp"] = 7
    state = listed(wrong, pod("other"))
    assert [type(it) for it in state.pods("a")] == [Unknown, Present]
    state.apply_event(WatchEvent("MODIFIED", pod("job", version=11)))
    assert list(phases(state)) == ["job", "other"]


def test_closed_node_keeps_failed_pods_and_no_succeeded_ones():
    state = listed(pod("done", phase="Succeeded"), pod("failed", phase="Failed"), pod("job"))
    state.follow("a", keeps_succeeded=False)
    state.apply_event(WatchEvent("MODIFIED", pod("job", version=11, phase="Succeeded")))
    assert list(phases(state)) == ["failed"]


def test_closed_node_is_listed_again_for_a_drain():
    state = listed(keeps_succeeded=False)
    state.follow("a", keeps_succeeded=True)
    assert state.pods("a") is None


def test_list_that_is_behind_erases_no_pod():
    state = listed()
    state.apply_event(WatchEvent("ADDED", pod("job", version=12)))
    state.begin_list("a")
    assert (state.apply_list("a", [], "11", cached=True), list(phases(state))) == (Listed.BEHIND, ["job"])


def test_second_try_need_not_catch_up_with_a_busy_watch():
    state = listed()
    for version, result in ((9, Listed.BEHIND), (10, Listed.CURRENT)):
        state.begin_list("a")
        assert state.apply_list("a", [], str(version), cached=False) is result
        state.apply_event(WatchEvent("ADDED", pod(f"job-{version}", version=version + 2)))
    assert list(phases(state)) == ["job-9", "job-10"]
