"""A host that is off at the end of its window, and boots with its old kubelet."""

import attrs
import pytest

from fivespot.core.decision.actions import Cordon
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import Slot
from fivespot.core.names import CREATED_FROM_ANNOTATION
from tests.model.observations import (
    CACHED,
    GONE,
    HOUR,
    MARK,
    NOW,
    SECOND,
    UNREACHABLE,
    actions,
    at_rest,
    capi,
    cluster,
    condition,
    cordoned,
    deleted,
    down,
    follow,
    infrastructure,
    kinds,
    leaving,
    leaving_now,
    look,
    machine,
    node,
    provider,
    reporting,
    requested,
    standing,
    warnings,
    with_spec,
    young_capi,
)

_OLD = node(provider_id="", uid="uid-old")
_FAILING = reporting(infrastructure(), failure="ProvisionFailed: service exists")
_VIEW = machine(nodeTaints=[{"key": "lent", "effect": "NoSchedule"}], killIfCommands=["java"])


def _booted(old=_OLD, **parts):
    return standing(
        _VIEW, **{"capi_machine": young_capi(), "node": old, "unclaimed_nodes": (old.value,)} | parts
    )


@pytest.mark.parametrize("removal", [leaving, leaving_now])
def test_unreachable_host_is_reported_until_it_joins_again(removal):
    obs, made = follow(removal(node=cordoned(ready=False, reachable=False)))
    assert "HostUnreachable" in warnings(made)
    day = at_rest(down(obs.machine))
    assert condition(day.machine.status, "HostReset").status == "False"
    assert "unreachable" in day.machine.status.message
    joined = at_rest(with_spec(standing(day.machine))).machine.status
    assert "HostReset" not in {entry.type for entry in joined.conditions}


def test_node_that_the_reset_has_stopped_is_not_reported():
    obs, _ = follow(leaving())
    stopped = attrs.evolve(obs, capi_machine=capi(deleting=True), node=cordoned(ready=False, reachable=False))
    assert warnings(look(stopped)) == []


def test_node_without_provider_id_gets_taints_and_agent():
    assert kinds(look(_booted())) == ["SetTaints", "WriteAgentConfig"]


@pytest.mark.parametrize(
    "parts",
    [
        {"infrastructure": _FAILING},
        {"capi_machine": young_capi(deleting=True)},
        {"capi_machine": GONE, "infrastructure": infrastructure(deleting=True)},
        {"capi_machine": capi(), "node": node(name="renamed")},
        {"provider": provider(False), "slot": Slot.WAITING},
    ],
)
def test_node_that_is_not_joining_is_cordoned_at_once(parts):
    assert actions(look(_booted(**parts)))[0] == Cordon(node="node-1", resource_version="21", mark=MARK)


def test_failing_machine_is_replaced_despite_the_old_node():
    obs = at_rest(_booted(cordoned(provider_id=""), infrastructure=_FAILING))
    assert kinds(look(obs)) == ["SetTaints", "WriteAgentConfig"]
    due = NOW + 300 * SECOND
    assert kinds(look(at_rest(attrs.evolve(obs, pods=Present(())), due), due))[-1] == "Delete machine"


def test_slow_machine_is_not_replaced():
    assert "Delete machine" not in kinds(look(at_rest(_booted()), NOW + 9 * HOUR))


def test_corrected_spec_replaces_despite_the_old_node():
    capi = young_capi(annotations={CREATED_FROM_ANNOTATION: _VIEW.made_of}, created_at=NOW)
    obs = at_rest(with_spec(_booted(capi_machine=capi), version="v1.31.0"))
    due = look(obs).wake_at
    assert (kinds(look(obs)), look(at_rest(obs, due), due).status.shutdown.cause) == ([], "Replacement")


@pytest.mark.parametrize(("wanted", "phase"), [(True, "Disabled"), (False, "Inactive")])
def test_request_on_the_old_node_holds_during_a_window(wanted, phase):
    obs = down(_VIEW, provider=provider(wanted), last_node=cordoned(provider_id="", annotations=requested()))
    assert at_rest(obs).machine.status.phase == phase


@pytest.mark.parametrize("unseen", [CACHED, UNREACHABLE], ids=["Node deleted", "cluster out of reach"])
def test_deleted_machine_names_the_clean_up_if_its_node_cannot_be_seen(unseen):
    obs, late = leaving(node=unseen, pods=unseen), NOW + HOUR
    made = look(deleted(obs), late)
    assert (kinds(made)[-1], made.intent) == ("Delete machine", True)
    assert ["k0s reset" in it.message for it in made.events if it.reason == "HostUnreachable"] == [True]
    for spared in (obs, attrs.evolve(deleted(obs), cluster=cluster(deleting=True))):
        assert "HostUnreachable" not in warnings(look(spared, late))
