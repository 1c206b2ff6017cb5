"""A host that another infrastructure object has is neither installed nor reset."""

import attrs
import pytest

from fivespot.core.api.common import Metadata
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import DependentView
from fivespot.core.names import HOST_IN_USE, MACHINE_LABEL
from tests.model.observations import (
    GONE,
    NAME,
    NAMESPACE,
    UNREADABLE,
    at_rest,
    condition,
    deleted,
    down,
    infrastructure,
    kinds,
    look,
    machine,
    node,
    provider,
    reason,
    reporting,
    standing,
    warnings,
    with_spec,
    with_status,
    young_capi,
)

HOST = machine().host


def _users(name="worker", *, host=HOST, done=True, **meta):
    metadata = Metadata(name=name, namespace=NAMESPACE, **meta)
    return Present(
        (DependentView(metadata=metadata, api_version="v1", kind="RemoteMachine", host=host, done=done),)
    )


def _failing(users=None, *, found=GONE, **fields):
    ours = reporting(infrastructure(), **{"host": HOST, "failure": "ProvisionFailed", **fields})
    return standing(capi_machine=young_capi(), infrastructure=ours, node=found, host_users=users or _users())


@pytest.mark.parametrize("users", [_users(), _users(done=False), _users(labels={MACHINE_LABEL: "worker"})])
def test_host_in_use_gets_no_machine_and_the_wait_is_reported(users):
    obs = at_rest(down(provider=provider(), host_users=users))
    assert (kinds(look(obs)), reason(look(obs))) == ([], "HostShared")
    late = look(obs, look(obs).wake_at)
    assert (warnings(late), condition(late.status, "AsWanted").status) == (["Stalled"], "False")


def test_host_in_use_shows_at_noon():
    assert "RemoteMachine worker" in condition(look(down(host_users=_users())).status, "HostUnique").message


def test_unknown_users_keep_the_machine_out():
    assert kinds(look(down(provider=provider(), host_users=UNREADABLE))) == []


@pytest.mark.parametrize(
    "users",
    [_users(host="192.0.2.99:22"), _users(NAME), _users(done=False, labels={MACHINE_LABEL: "worker"})],
    ids=["another host", "our name", "an interrupted create"],
)
def test_other_objects_block_nothing(users):
    assert "Create machine" in kinds(look(down(provider=provider(), host_users=users)))


@pytest.mark.parametrize(
    "change",
    [
        lambda obs: obs,
        lambda obs: attrs.evolve(obs, provider=provider(active=False)),
        lambda obs: with_spec(obs, killSwitch=True),
        lambda obs: with_spec(obs, infrastructureSpec=_elsewhere()),
        deleted,
    ],
    ids=["replaced", "morning", "killed", "corrected", "deleted"],
)
def test_address_is_removed_before_each_deletion(change):
    made = look(at_rest(change(_failing())))
    assert (kinds(made)[0], made.groups[0].required, kinds(made)[-1]) == (
        "ForgetHost",
        True,
        "Delete machine",
    )


@pytest.mark.parametrize("is_up", [True, False])
def test_stray_node_does_not_let_us_reset_the_host(is_up):
    obs = _failing(found=node(provider_id="", ready=is_up, reachable=is_up))
    assert kinds(look(at_rest(with_spec(obs, killSwitch=True))))[0] == "ForgetHost"


def _elsewhere():
    spec = machine().spec.infrastructure_spec
    return {"apiVersion": spec.api_version, "kind": spec.kind, "spec": {"address": "192.0.2.99"}}


@pytest.mark.parametrize(
    "obs",
    [
        _failing(done=True),
        _failing(Present(()), found=node(provider_id="")),
        with_status(_failing(_users(done=False)), last_host=HOST),
    ],
    ids=["ours is installed", "our join has failed", "theirs is not installed"],
)
def test_our_own_host_keeps_its_reset(obs):
    made = look(at_rest(with_spec(obs, killSwitch=True)))
    assert ("ForgetHost" in kinds(made), "Delete machine" in kinds(made)) == (False, True)


def test_object_without_its_address_is_replaced_although_the_worker_is_gone():
    forgotten = infrastructure(annotations={HOST_IN_USE: "worker"})
    obs = at_rest(standing(capi_machine=young_capi(), infrastructure=forgotten, node=GONE))
    assert kinds(look(obs)) == ["Delete machine"]
