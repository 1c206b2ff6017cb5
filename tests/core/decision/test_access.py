"""Only a host that can be taken back is lent, and what prevents that is reported before the window."""

import attrs
import pytest

from fivespot.core.decision.knowledge import Unknown
from tests.model.observations import (
    GONE,
    HOUR,
    NOW,
    UNREACHABLE,
    at_rest,
    cluster,
    condition,
    deleted,
    down,
    follow,
    kinds,
    look,
    machine,
    node,
    provider,
    reason,
    up,
    warnings,
    with_spec,
)

_NO_ROLE = Unknown("PermissionDenied", "Secret floor-2/grid-kubeconfig: 403")
_TAINTS = [{"key": "example.com/lent", "effect": "NoSchedule"}]


def _as_wanted(obs):
    found = condition(at_rest(obs).machine.status, "AsWanted")
    return found.status, found.reason


@pytest.mark.parametrize(
    ("parts", "expected"),
    [({"node": _NO_ROLE}, "PermissionDenied"), ({"cluster": GONE}, "ReferencesInvalid")],
)
def test_fault_shows_at_noon_and_ends_by_itself(parts, expected):
    obs = at_rest(down(**parts))
    assert _as_wanted(obs) == ("False", expected)
    assert _as_wanted(attrs.evolve(obs, node=GONE, cluster=cluster()))[0] == "True"


@pytest.mark.parametrize("spec", [{"enabled": False}, {"killSwitch": True}])
@pytest.mark.parametrize("parts", [{"node": _NO_ROLE}, {"cluster": GONE}, {"provider": GONE}])
def test_machine_that_is_switched_off_needs_nothing(spec, parts):
    assert _as_wanted(down(machine(**spec), **parts))[0] == "True"


@pytest.mark.parametrize("why", [_NO_ROLE, UNREACHABLE, Unknown("KubeconfigRejected", "expired")])
@pytest.mark.parametrize("spec", [{"reclaim": {}}, {"killIfCommands": ["java"]}, {"nodeTaints": _TAINTS}])
def test_machine_that_needs_its_cluster_waits_for_access(spec, why):
    obs = down(machine(**spec), provider=provider(), node=why, last_node=why)
    assert (kinds(look(obs)), reason(look(obs))) == ([], why.reason)
    assert "Create machine" in kinds(look(attrs.evolve(obs, node=GONE, last_node=GONE)))


def test_other_machine_joins_without_access():
    assert "Create machine" in kinds(look(down(provider=provider(), node=_NO_ROLE, last_node=_NO_ROLE)))


def test_lent_machine_stays_without_access():
    made = look(up(machine(reclaim={}), node=_NO_ROLE), NOW + HOUR)
    assert (kinds(made), made.status.phase) == ([], "Active")


@pytest.mark.parametrize("spec", [{}, {"killSwitch": True}])
def test_deletion_after_a_missed_reset_first_names_the_command(spec):
    off = with_spec(up(node=node(ready=False, reachable=False)), killSwitch=True)
    out = with_spec(at_rest(down(follow(off)[0].machine)), **spec)
    made = look(deleted(out))
    assert (warnings(made)[:1], made.intent, kinds(made)) == (["HostUnreachable"], True, ["RemoveFinalizer"])
    assert "k0s reset" in made.events[0].message
    assert "next join" not in made.events[0].message


@pytest.mark.parametrize(("uid", "expected"), [("another", ["HostUnreachable"]), ("uid-node", [])])
def test_deletion_names_the_command_if_the_node_has_come_back(uid, expected):
    out = at_rest(down(up().machine))
    made = look(deleted(attrs.evolve(out, last_node=node(uid=uid, ready=False))))
    assert [reason for reason in warnings(made) if reason == "HostUnreachable"] == expected
