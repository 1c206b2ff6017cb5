"""A RemoteMachine whose deletion k0smotron cannot finish. The spec names the Secret `ssh`."""

import attrs
import pytest

from fivespot.core.decision.actions import Part
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import HostAccess
from fivespot.core.names import K0SMOTRON_FINALIZER
from tests.model.observations import (
    GONE,
    HOUR,
    NOW,
    SECOND,
    UNREADABLE,
    actions,
    at_rest,
    bootstrap,
    cluster,
    cordoned,
    down,
    follow,
    infrastructure,
    kinds,
    look,
    machine,
    node,
    pod,
    provider,
    reporting,
    standing,
    warnings,
    with_status,
    young_capi,
)

_SOON = NOW + 5 * SECOND
_HOST = "192.0.2.42:22"
_DIRECT = HostAccess(ssh_key="ssh", addressed=True)
_WRONG_KEY = HostAccess(address="192.0.2.42", ssh_key="shh", addressed=True)
_POOLED = HostAccess(pooled=True)
_POOL = {
    "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta1",
    "kind": "RemoteMachine",
    "spec": {"pool": "a"},
}
_THEIRS = young_capi(ours=False, bootstrap=None, infrastructure=None)


def _stuck(access=_DIRECT, *, bootstrapped=True, taken=True, done=False, last_host=_HOST, **parts):
    host = infrastructure(deleting=True, taken=taken, finalizers=("other", K0SMOTRON_FINALIZER))
    found = {
        "capi_machine": young_capi(deleting=True, bootstrapped=bootstrapped),
        "infrastructure": reporting(host, access=access, done=done, host=_HOST),
        "node": GONE,
        "machine_confirmed": True,
    }
    return at_rest(with_status(standing(**found | parts), last_host=last_host))


def _changes(obs, now=_SOON):
    return [action.ssh_key or action.finalizers for action in actions(look(obs, now))]


@pytest.mark.parametrize("wanted", [True, False])
@pytest.mark.parametrize(
    "case",
    [
        {"bootstrapped": False},
        {"capi_machine": GONE, "taken": False},
        {"capi_machine": _THEIRS, "taken": False},
        {"access": _POOLED, "pooled_host": GONE},
        {"access": HostAccess()},
    ],
)
def test_finalizer_is_removed_if_provisioning_never_began(case, wanted):
    obs = _stuck(provider=provider(wanted), **case)
    assert (_changes(obs, NOW), look(obs).wake_at, _changes(obs)) == ([], _SOON, [("other",)])
    assert look(attrs.evolve(obs, machine_confirmed=False), _SOON).confirm == (Part.MACHINE, Part.BOOTSTRAP)


@pytest.mark.parametrize(
    "obs",
    [
        _stuck(),
        _stuck(capi_machine=GONE, bootstrap=GONE),
        _stuck(HostAccess(ssh_key="ssh"), capi_machine=_THEIRS),
        _stuck(capi_machine=GONE, taken=False, done=True),
        _stuck(capi_machine=GONE, taken=False, bootstrap=reporting(bootstrap(), done=True)),
        attrs.evolve(_stuck(taken=False), capi_machine=GONE, bootstrap=GONE),
        _stuck(_POOLED, pooled_host=Present(HostAccess(addressed=True))),
        _stuck(_POOLED, pooled_host=UNREADABLE),
        _stuck(
            HostAccess(),
            view=machine(infrastructureSpec=_POOL),
            pooled_host=Present(HostAccess(addressed=True)),
        ),
        _stuck(bootstrapped=False, cluster=cluster(paused=True)),
    ],
)
def test_finalizer_stays_without_proof(obs):
    assert _changes(obs, NOW + HOUR) == []


def test_machine_that_cluster_api_never_saw_blocks_nothing():
    assert _changes(attrs.evolve(_stuck(taken=False), capi_machine=GONE)) == [("other",)]


def test_corrected_ssh_key_is_copied_from_spec_or_pool():
    assert _changes(_stuck(_WRONG_KEY)) == ["ssh"]
    pooled = _stuck(attrs.evolve(_WRONG_KEY, pooled=True))
    assert look(pooled, _SOON).confirm == (Part.POOLED_HOST,)
    assert _changes(attrs.evolve(pooled, pooled_host=Present(attrs.evolve(_WRONG_KEY, ssh_key="pool")))) == [
        "pool"
    ]


def test_host_that_was_never_installed_loses_its_address_and_gets_no_key():
    assert kinds(look(_stuck(_WRONG_KEY, last_host=None), _SOON)) == ["ForgetHost"]


def test_wrong_address_never_gets_a_working_key():
    assert _changes(_stuck(attrs.evolve(_WRONG_KEY, address="192.0.2.1")), NOW + HOUR) == []


def test_key_that_has_worked_is_kept_for_ten_minutes():
    obs = _stuck(_WRONG_KEY, done=True)
    assert (_changes(obs), _changes(obs, NOW + 600 * SECOND)) == ([], ["ssh"])


@pytest.mark.parametrize(
    ("obs", "command"),
    [
        (_stuck(), "kubectl patch remotemachine.infrastructure.cluster.x-k8s.io -n floor-2 desk-042"),
        (_stuck(provider=provider(False)), "does the SSH Secret ssh exist"),
        (down(provider=provider(), cluster=GONE), "5spot doctor"),
        (down(provider=provider(), bootstrap=UNREADABLE), "5spot doctor"),
        (
            down(provider=provider(), last_node=cordoned(), pods=Present((pod(),))),
            "kubectl delete node node-1",
        ),
        (standing(node=node(ready=False)), "kubectl describe machine"),
        (standing(node=node(provider_id="")), "5spot doctor"),
    ],
)
def test_long_wait_warns_once_with_a_command(obs, command):
    obs = at_rest(obs)
    assert look(obs, _SOON).wake_at is not None
    assert warnings(look(obs, _SOON)) == []
    obs, made = follow(obs, NOW + HOUR)
    (event,) = (event for event in made.events if event.reason != "LentTooLong")
    assert event.reason in warnings(made)
    assert command in event.message
    assert any(command in entry.message and entry.status == "False" for entry in made.status.conditions)
    assert look(obs, NOW + 2 * HOUR).events == ()
