"""Machines with the same host take turns."""

import attrs

from fivespot.core.api.common import ObjectReference
from fivespot.core.api.machine_status import Reclaim, ReclaimState, ScheduledMachineStatus
from fivespot.core.names import RECLAIM_HOLD
from fivespot.core.reconcile.hosts import Hosts, killed_by
from tests.model.observations import NOW, at_rest, down, machine, with_spec

_VIEW = machine()
_LENT = {"machine_ref": ObjectReference(kind="Machine", name="a")}


class _Floor:
    """The machines `a` and `b`, with the same host."""

    def __init__(self):
        self.views, self.created, self.requeued = {}, set(), []
        self.hosts = Hosts(self.views, lambda view: view.metadata.name in self.created, self.requeued.extend)
        self.put("a")
        self.put("b")

    def put(self, name, host="192.0.2.42", namespace="floor-2", annotations=None, **status):
        meta = attrs.evolve(_VIEW.metadata, name=name, namespace=namespace, annotations=annotations or {})
        self.views[name] = attrs.evolve(
            _VIEW, metadata=meta, host=host, status=ScheduledMachineStatus(**status)
        )
        self.hosts.changed(name)

    def delete(self, name):
        del self.views[name]
        self.hosts.changed(name)

    def woken(self):
        names, self.requeued[:] = set(self.requeued), []
        return names


def test_lent_or_reclaimed_host_is_not_given_away(subtests):
    for fields, why in (
        (_LENT, "still has it"),
        ({"return_deadline": NOW}, "still has it"),
        ({"reclaim": Reclaim(state=ReclaimState.IN_PROGRESS)}, "reclaimed"),
        ({"reclaim": Reclaim(state=ReclaimState.HELD)}, "reclaimed"),
        ({"annotations": {RECLAIM_HOLD: "{}"}}, "reclaimed"),
    ):
        with subtests.test(str(fields)):
            floor = _Floor()
            floor.put("a", **fields)
            assert why in floor.hosts.claim("b")
            floor.put("a", reclaim=Reclaim())
            assert floor.hosts.claim("b") == ""


def test_host_is_taken_before_status_says_so():
    floor = _Floor()
    assert floor.hosts.claim("a") == ""
    floor.put("a")
    assert floor.hosts.claim("b")
    floor.created.add("a")
    floor.hosts.release("a")
    assert floor.hosts.claim("b")
    floor.created.clear()
    assert floor.hosts.claim("b") == ""


def test_waiting_machine_is_requeued_when_the_host_is_free():
    floor = _Floor()
    floor.put("a", **_LENT)
    assert floor.hosts.claim("b")
    floor.woken()
    floor.put("a", **_LENT)
    assert floor.woken() == set()
    floor.put("a")
    assert floor.woken() == {"b"}


def test_deleted_machine_loses_its_reservation():
    floor = _Floor()
    floor.hosts.claim("a")
    floor.delete("a")
    assert floor.hosts.other_with_same_host("b") == ""
    floor.put("a")
    assert floor.hosts.claim("b") == ""


def test_host_in_use_stays_taken_after_an_edit():
    floor = _Floor()
    floor.put("a", **_LENT)
    floor.put("a", host="192.0.2.1", **_LENT)
    assert floor.hosts.claim("b")
    floor.put("a", host="192.0.2.1")
    assert (floor.hosts.other_with_same_host("b"), floor.hosts.claim("b")) == ("", "")


def test_host_is_shared_only_by_address_and_namespace():
    floor = _Floor()
    assert (floor.hosts.other_with_same_host("a"), floor.hosts.other_with_same_host("b"), floor.woken()) == (
        "b",
        "a",
        {"a", "b"},
    )
    floor.put("elsewhere", namespace="lab")
    floor.put("pooled", host="", **_LENT)
    floor.put("pooled-too", host="")
    floor.put("pooled", host="", **_LENT)
    assert [floor.hosts.other_with_same_host(name) for name in ("elsewhere", "pooled")] == ["", ""]
    assert floor.hosts.claim("pooled-too") == ""


def test_commands_find_the_kill_switch_of_the_host():
    desk = machine()
    twin = attrs.evolve(machine(killSwitch=True), metadata=attrs.evolve(desk.metadata, name="twin"))
    away = attrs.evolve(twin, metadata=attrs.evolve(twin.metadata, namespace="away"))
    assert [killed_by(desk, [desk, other]) for other in (twin, away, attrs.evolve(twin, host="x:22"))] == [
        "twin",
        "",
        "",
    ]
    assert killed_by(at_rest(down(host_killed_by="twin")).machine)
    assert not killed_by(with_spec(at_rest(down(machine(killSwitch=True))), killSwitch=True).machine)
