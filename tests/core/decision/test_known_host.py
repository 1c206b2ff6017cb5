"""A failed installation resets only a host that has been a Node of the machine."""

import attrs
import pytest

from fivespot.core.api.machine_status import LastNode
from fivespot.core.decision.knowledge import Present
from fivespot.core.names import HOST_IN_USE
from tests.model.observations import (
    GONE,
    HOUR,
    NOW,
    at_rest,
    capi,
    condition,
    deleted,
    down,
    infrastructure,
    kinds,
    look,
    machine,
    node,
    provider,
    reporting,
    standing,
    stored,
    warnings,
    with_meta,
    with_spec,
    with_status,
    young_capi,
)

HOST = machine().host
OTHER_HOST = "192.0.2.99:22"
LAST_NODE = LastNode(cluster=machine().intent.cluster_name, name="node-1", uid="old", system_uuid="system-1")


def installing(**fields):
    ours = reporting(infrastructure(), **{"host": HOST, **fields})
    return standing(capi_machine=young_capi(), infrastructure=ours, node=GONE, host_users=Present(()))


def failed(**status):
    return with_status(installing(failure="ProvisionFailed"), **status)


def killed(obs):
    return at_rest(with_spec(obs, killSwitch=True))


def is_reset(obs, now=NOW):
    actions = kinds(look(obs, now))
    assert "Delete machine" in actions
    return "ForgetHost" not in actions


def corrected(obs):
    spec = machine().spec.infrastructure_spec
    obs = attrs.evolve(
        obs, capi_machine=young_capi(annotations=standing().capi_machine.value.metadata.annotations)
    )
    moved = {"apiVersion": spec.api_version, "kind": spec.kind, "spec": {"address": "192.0.2.99"}}
    return with_spec(obs, infrastructureSpec=moved)


@pytest.mark.parametrize(
    "change",
    [
        lambda obs: obs,
        lambda obs: attrs.evolve(obs, provider=provider(active=False)),
        lambda obs: with_spec(obs, killSwitch=True),
        corrected,
        deleted,
    ],
    ids=["replaced", "morning", "killed", "corrected", "deleted"],
)
def test_first_join_loses_its_address_before_each_deletion(change):
    later = NOW + HOUR
    made = look(at_rest(at_rest(change(failed())), later), later)
    assert (kinds(made)[0], made.groups[0].required, kinds(made)[-1]) == (
        "ForgetHost",
        True,
        "Delete machine",
    )


def test_address_stays_while_k0smotron_tries_again():
    assert kinds(look(at_rest(failed()))) == []


def test_machine_that_somebody_else_deletes_loses_its_address():
    assert "ForgetHost" in kinds(look(attrs.evolve(failed(), capi_machine=young_capi(deleting=True))))


@pytest.mark.parametrize(
    "obs",
    [
        failed(last_host=OTHER_HOST, last_node=LAST_NODE),
        attrs.evolve(failed(last_host=OTHER_HOST, last_node=LAST_NODE), node=node(provider_id="")),
        attrs.evolve(failed(last_host=HOST), host_installed_elsewhere=True),
        failed(last_node=LAST_NODE),
    ],
    ids=["an edited address", "the old host's Node is back", "another namespace", "format 10, edited"],
)
def test_host_that_may_be_foreign_is_not_reset(obs):
    assert not is_reset(killed(obs))


@pytest.mark.parametrize(
    "obs",
    [
        failed(last_host=HOST),
        with_meta(failed(last_node=LAST_NODE), generation=1),
        attrs.evolve(
            failed(last_host=OTHER_HOST, last_node=LAST_NODE), node=node(provider_id="", system_uuid="new")
        ),
        installing(),
        attrs.evolve(installing(done=True, failure="ProvisionFailed"), capi_machine=capi()),
    ],
    ids=["a missed reset", "format 10, unedited", "a new Node", "still installing", "installed"],
)
def test_own_host_keeps_its_reset(obs):
    assert is_reset(killed(obs))


def test_installed_host_is_remembered_between_loans():
    lent = at_rest(standing(infrastructure=reporting(infrastructure(), host=HOST, done=True)))
    assert at_rest(down(lent.machine)).machine.status.last_host == HOST


def test_status_has_the_command_until_the_host_joins():
    obs = with_spec(failed(), killSwitch=True)
    first = look(obs)
    assert "HostNotReset" in warnings(first)
    status = at_rest(down(stored(obs, first).machine)).machine.status
    assert HOST in status.message
    assert "sudo systemctl stop k0sworker && sudo /usr/local/bin/k0s reset" in status.message
    assert "HostReset" not in [it.type for it in at_rest(standing(machine(status))).machine.status.conditions]


def test_deleted_machine_leaves_the_command_in_an_event():
    later = NOW + HOUR
    obs = deleted(failed())
    events = []
    for _ in range(3):
        made = look(obs, later)
        events += made.events
        obs = stored(obs, made)
    assert ["k0s reset" in each.message for each in events if each.reason == "HostNotReset"] == [True]


def test_machine_without_its_address_is_replaced_and_reported_after_a_restart():
    forgotten = infrastructure(annotations={HOST_IN_USE: "(unknown)"})
    obs = at_rest(standing(capi_machine=young_capi(), infrastructure=forgotten, node=GONE))
    assert kinds(look(obs)) == ["Delete machine"]
    assert condition(obs.machine.status, "HostReset").reason == "HostNotReset"
