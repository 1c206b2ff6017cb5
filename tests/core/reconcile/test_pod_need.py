"""Whose pods are listed first, and which list may lag behind."""

import pytest

from fivespot.core.reconcile.pod_need import PodNeed, pod_need
from tests.model import observations as the
from tests.support.heartbeats import heartbeat

STOPS = heartbeat("java", the.NOW, "host-stops")
CASES = {
    "lent": (the.up(), None),
    "draining": (the.leaving(), PodNeed.DRAIN),
    "kill switch": (the.with_spec(the.up(), killSwitch=True), PodNeed.STOP),
    "about to sleep": (the.up(node=the.node(annotations=STOPS)), PodNeed.STOP),
    "asleep": (the.up(node=the.node(annotations=STOPS, ready=False)), PodNeed.DRAIN),
    "reclaimed": (
        the.with_spec(the.up(node=the.node(annotations=the.requested())), reclaim={}),
        PodNeed.RECLAIM,
    ),
}


@pytest.mark.parametrize(("obs", "need"), CASES.values(), ids=CASES)
def test_need_is_as_urgent_as_the_owner(obs, need) -> None:
    assert pod_need(obs.machine, obs.node.value, head_start_is_over=False) is need


def test_reclaim_needs_a_consistent_list_after_its_head_start() -> None:
    obs, _ = CASES["reclaimed"]
    assert not pod_need(obs.machine, obs.node.value, head_start_is_over=True).accepts_stale_list
