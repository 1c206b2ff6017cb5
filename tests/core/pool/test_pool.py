"""Which hosts the pool counts, with which size and time."""

from datetime import timedelta

import attrs
import pytest

from fivespot.core import names
from fivespot.core.api.machine_status import HostSize, Reclaim, ReclaimRecord, ReclaimState
from fivespot.core.decision.decide import decide
from fivespot.core.decision.knowledge import Absent
from fivespot.core.decision.reading.size import read_size
from fivespot.core.pool.config_map import data_of, is_published, read_pool
from fivespot.core.pool.count import MOST_TIMES, pool_of
from fivespot.core.pool.offers import Offer, stored_offer
from fivespot.core.times.instant import format_instant
from tests.model import observations as o
from tests.model.observations import NOW

SIZE = HostSize(millicores=7950, memory_bytes=32 * 2**30, gpus=1)
LENT = {names.LENT_LABEL_AND_TAINT: "true"}


def hour(number):
    return None if number is None else NOW + timedelta(hours=number)


def announcing(active, change, override="", **spec):
    """Return an observation with the status that the decision stores."""
    if " " in override:
        state, end = override.split()
        override = f"{state} until {format_instant(hour(int(end)))}"
    times = {"nextTransitionTime": format_instant(hour(change))} if change is not None else {}
    view = o.machine(annotations={names.OVERRIDE: override} if override else None, **spec)
    return o.at_rest(o.standing(view, provider=o.provider(active, **times)))


def offered(obs):
    found = stored_offer(obs.machine, None, NOW)
    return found and (found.is_on, found.changes_at)


def offer(host, is_on, change, node="", size=SIZE):
    return Offer(("lab", host), node, size, is_on, hour(change))


def node(name="a", **fields):
    return attrs.evolve(o.node().value, **{"name": name, "labels": LENT, "size": SIZE, **fields})


def lines(nodes, offers):
    return data_of(pool_of(nodes, offers, NOW))["summary"].splitlines()[:-1]


@pytest.mark.parametrize(
    ("active", "change", "override", "is_on", "expected"),
    [
        (True, 5, "", True, 5),
        (False, 5, "", False, 5),
        (False, None, "", False, None),
        (False, -1, "", False, None),
        (False, 5, "on -1", False, 5),
        (False, 5, "on", True, None),
        (False, 5, "on 2", True, 2),
        (False, 5, "on 7", True, None),
        (True, 5, "on 2", True, 5),
        (True, 5, "on 7", True, 7),
        (False, 5, "off", False, None),
        (False, 5, "off 2", False, 5),
        (False, 5, "off 7", False, None),
        (True, 5, "off 2", False, 2),
        (True, 5, "off 7", False, None),
    ],
)
def test_offer_has_only_announced_times(active, change, override, is_on, expected):
    assert offered(announcing(active, change, override)) == (is_on, hour(expected))


@pytest.mark.parametrize("active", [True, False])
def test_unreadable_provider_announces_nothing(active):
    obs = o.at_rest(attrs.evolve(announcing(active, 5), provider=Absent()))
    assert offered(obs) == (active, None)


def test_machine_with_a_harmful_reset_offers_only_its_running_loan():
    kubeadm = {"apiVersion": "bootstrap.cluster.x-k8s.io/v1beta1", "kind": "KubeadmConfig", "spec": {}}
    machine = o.machine(bootstrapSpec=kubeadm)
    assert offered(o.at_rest(o.down(machine))) is None
    assert offered(o.up(machine)) == (True, None)


def test_machine_that_cannot_be_lent_offers_nothing():
    obs = announcing(False, 5)
    without_consent = attrs.evolve(obs.machine, intent=attrs.evolve(obs.machine.intent, node_name="server"))
    for withdrawn in (
        announcing(False, 5, killSwitch=True),
        announcing(False, 5, enabled=False),
        o.deleted(obs),
        attrs.evolve(obs, machine=attrs.evolve(obs.machine, spec=None)),
        attrs.evolve(obs, machine=without_consent),
    ):
        assert offered(withdrawn) is None


@pytest.mark.parametrize(
    ("active", "reclaim", "expected"),
    [
        (False, {}, None),
        (False, {"rejoinAfter": "9h"}, None),
        (False, {"rejoinAfter": "1h"}, 5),
        (False, {"rejoin": "NextWindow"}, 5),
        (True, {"rejoin": "NextWindow"}, None),
        (True, {"rejoinAfter": "1h"}, None),
    ],
)
def test_hold_hides_only_a_start_that_it_outlasts(active, reclaim, expected):
    hold = Reclaim(
        state=ReclaimState.HELD, observed_at=NOW, history=(ReclaimRecord(observed_at=NOW, held_at=NOW),)
    )
    obs = o.with_status(announcing(active, 5, reclaim=reclaim), reclaim=hold)
    assert offered(obs) == (False, hour(expected))


@pytest.mark.parametrize(("active", "kept", "expected"), [(False, 2, 5), (False, 7, None), (True, 2, None)])
def test_end_of_a_keep_is_never_published(active, kept, expected):
    assert offered(o.with_status(announcing(active, 5), kept_until=hour(kept))) == (False, hour(expected))


@pytest.mark.parametrize(
    ("fields", "hosts"),
    [
        ({}, 1),
        ({"taints": (o.taint(names.LENT_LABEL_AND_TAINT), o.taint(names.LEAVING_TAINT), o.taint())}, 1),
        ({"labels": {}}, 0),
        ({"ready": False}, 0),
        ({"unschedulable": True}, 0),
        *(
            ({"taints": (o.taint(key),)}, 0)
            for key in (names.CLOSED_TAINT, names.AGENT_TAINT, names.MEMORY_TAINT)
        ),
        ({"taints": (o.taint("node.kubernetes.io/disk-pressure"),)}, 0),
        ({"taints": (o.taint("node.cilium.io/agent-not-ready"),)}, 0),
    ],
)
def test_only_open_nodes_count_as_lent(fields, hosts):
    assert pool_of([node(**fields)], [], NOW).lent.hosts == hosts


def test_taint_of_the_spec_is_meant_only_on_its_own_node():
    key = "example.com/not-ready-for-production"
    own, other = (node(name, taints=(o.taint(key),)) for name in "ab")
    machine = announcing(True, 5, nodeTaints=[{"key": key, "effect": "NoSchedule"}]).machine
    pool = pool_of([own, other], [stored_offer(machine, own, NOW)], NOW)
    assert (pool.lent.hosts, pool.offered.hosts) == (1, 0)


def test_each_host_is_counted_once():
    one = "1 host, 7.9 cores, 32 GiB, 1 GPU"
    offers = [offer("a", False, 1, "a"), offer("a", True, 2, "a"), offer("b", True, 2), offer("b", False, 1)]
    offers += [offer("c", False, 4), offer("c", False, 3), offer("d", False, 3, size=None)]
    assert lines([node(), node("of-another-controller")], [*offers, offer("e", False, None, size=None)]) == [
        "Now: 2 hosts, 15.9 cores, 64 GiB, 2 GPUs.",
        f"  Until {hour(2):%a %d %b %Y %H:%M} UTC: {one}.",
        f"  Until an unknown time: {one}.",
        f"Offered, but not lent: up to {one}.",
        f"From {hour(3):%a %d %b %Y %H:%M} UTC: up to {one}, and 1 host of unknown size.",
        "From an unknown time: up to 1 host of unknown size.",
    ]


def test_hold_and_size_apply_to_all_machines_of_a_host():
    held = o.with_status(announcing(True, 5), reclaim=Reclaim(state=ReclaimState.HELD))
    other = o.with_status(announcing(True, 5), last_size=SIZE)
    assert lines([], [stored_offer(each.machine, None, NOW) for each in (held, other)])[1:] == [
        "From an unknown time: up to 1 host, 7.9 cores, 32 GiB, 1 GPU."
    ]


def test_many_times_end_in_one_entry():
    starts = pool_of([], [offer(str(n), False, n) for n in range(1, 101)], NOW).starts
    assert [(each.at, each.or_later, each.capacity.hosts) for each in starts[-2:]] == [
        (hour(MOST_TIMES), None, 1),
        (hour(MOST_TIMES + 1), True, 100 - MOST_TIMES),
    ]


def test_only_other_figures_need_a_write():
    pool = pool_of([node()], [offer("a", True, 2, "a")], NOW)
    assert read_pool(data_of(pool)) == pool
    assert is_published(
        attrs.evolve(pool, updated_at=hour(1)), data_of(pool) | {"note": "of an administrator"}
    )
    assert not is_published(pool_of([node()], [], NOW), data_of(pool))


@pytest.mark.parametrize(
    ("allocatable", "expected"),
    [
        ({"cpu": "7900m", "memory": "32594108Ki", "pods": "110"}, (7900, 32594108 * 1024, 0)),
        ({"cpu": "1.5", "memory": "12e9", "nvidia.com/gpu": "2", "amd.com/gpu": "1"}, (1500, 12 * 10**9, 3)),
        (
            {"cpu": "1k", "memory": "2G", "gpu.intel.com/i915": "1", "a.org/gpu-memory": "9"},
            (10**6, 2 * 10**9, 1),
        ),
        ({}, None),
        *(({"cpu": text, "memory": "1Gi"}, None) for text in ("-1", "many", "1e999", "8Ei", "9P", None)),
    ],
)
def test_size_is_read_from_quantities(allocatable, expected):
    size = read_size(allocatable)
    assert (size and attrs.astuple(size)) == expected


@pytest.mark.parametrize(
    ("resource", "gpus"),
    [
        ("nvidia.com/gpu.shared", 4),
        ("nvidia.com/mig-1g.5gb", 4),
        ("nvidia.com/mig-1g.5gb.shared", 4),
        ("nvidia.com/gpumem", 0),
        ("a.org/gpu.memory", 0),
        ("a.org/mig-slots", 0),
        ("gpu.intel.com/i915_monitoring", 0),
    ],
)
def test_shares_of_a_gpu_count_but_not_its_other_resources(resource, gpus):
    assert read_size({"cpu": "1", "memory": "1Gi", resource: "4"}).gpus == gpus


def test_size_is_stored_with_the_start_of_a_removal():
    obs = o.up(node=o.node(size=SIZE))
    assert decide(obs, NOW).status == obs.machine.status
    leaving = o.at_rest(attrs.evolve(obs, provider=o.provider(False)))
    killed = attrs.evolve(o.with_spec(leaving, killSwitch=True), node=o.node(size=attrs.evolve(SIZE, gpus=0)))
    assert o.at_rest(killed).machine.status.last_size == SIZE
