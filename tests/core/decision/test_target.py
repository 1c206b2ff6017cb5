"""Which rule decides, and how fast a machine is removed."""

from typing import Any

import attrs
import pytest

from fivespot.core.api.machine_status import Manner, Reclaim, ReclaimedNode, ReclaimState
from fivespot.core.decision.cluster_api.build_context import context_of
from fivespot.core.decision.knowledge import Present, Unknown
from fivespot.core.decision.observation import Observation
from fivespot.core.decision.policy import DEFAULT_POLICY
from fivespot.core.decision.want.target import Target, chain
from fivespot.core.names import CONSENT_LABEL, OVERRIDE
from fivespot.core.protocol.request import KEEP_REASON
from tests.model.observations import (
    GONE,
    HOUR,
    NAMESPACE,
    NOW,
    UNREACHABLE,
    cluster,
    deleted,
    down,
    leaving,
    look,
    machine,
    node,
    provider,
    reason,
    requested,
    shutdown,
    up,
    with_spec,
    with_status,
)
from tests.model.plain_node.states import NODE, registered

_RECLAIM = Reclaim(
    state=ReclaimState.IN_PROGRESS,
    observed_at=NOW,
    reason="java",
    node=ReclaimedNode(name="node-1", uid="uid-node"),
)
_HELD = attrs.evolve(_RECLAIM, state=ReclaimState.HELD)


def _target(obs: Observation) -> Target:
    return context_of(obs, NOW, DEFAULT_POLICY).target


def _all_at_once(
    *,
    killed: bool = True,
    enabled: bool = False,
    reclaim: Reclaim | None = _RECLAIM,
    going: bool = True,
    override: str = "on",
) -> Observation:
    obs = up(
        machine(killSwitch=killed, enabled=enabled, annotations={OVERRIDE: override}),
        provider=provider(active=False),
        cluster=cluster(deleting=going),
    )
    return with_status(obs, reclaim=reclaim)


@pytest.mark.parametrize(
    ("obs", "decider"),
    [
        (deleted(_all_at_once()), "Deleted"),
        (_all_at_once(), "KillSwitch"),
        (_all_at_once(killed=False), "Reclaim"),
        (_all_at_once(killed=False, enabled=True, reclaim=_HELD), "Reclaim"),
        (_all_at_once(killed=False, reclaim=None), "Disabled"),
        (_all_at_once(killed=False, enabled=True, reclaim=None), "ClusterDeleting"),
        (_all_at_once(killed=False, enabled=True, reclaim=None, going=False, override="off"), "Override"),
        (_all_at_once(killed=False, enabled=True, reclaim=None, going=False, override="?"), "Provider"),
    ],
)
def test_strongest_rule_decides(obs: Observation, decider: str) -> None:
    target = _target(obs)
    assert (target.decider.value, target.up) == (decider, False)


def test_explained_steps_match_the_decision() -> None:
    obs = _all_at_once(killed=False)
    steps = chain(context_of(obs, NOW, DEFAULT_POLICY).facts)
    assert [step.decider.value for step in steps] == [
        "Deleted", "KillSwitch", "Reclaim", "Disabled", "ClusterDeleting", "Override", "Provider",
    ]  # fmt: skip
    assert next(step for step in steps if step.decides).decider is _target(obs).decider
    assert [step.text for step in steps if step.decides][:2] == [
        "reclaim in progress: java",
        "spec.enabled is false",
    ]


def test_disabled_machine_is_not_held_by_a_reclaim() -> None:
    assert _target(_all_at_once(killed=False, reclaim=_HELD)).decider.value == "Disabled"


@pytest.mark.parametrize("lowest", [True, False])
def test_deleted_cluster_does_not_decide(lowest: bool) -> None:
    target = _target(up(cluster=GONE, provider=provider(active=lowest)))
    assert (target.decider.value, target.up) == ("Provider", lowest)


def test_own_kill_switch_is_named_before_that_of_a_twin() -> None:
    assert _target(up(machine(killSwitch=True), host_killed_by="twin")).why == "spec.killSwitch is true"


# How fast a machine is removed


@pytest.mark.parametrize(
    ("spec", "parts", "status", "manner"),
    [
        ({}, {"provider": provider(active=False)}, {}, Manner.GRACEFUL),
        ({"enabled": False}, {}, {}, Manner.GRACEFUL),
        ({}, {"cluster": cluster(deleting=True)}, {}, Manner.GRACEFUL),
        ({"killSwitch": True}, {}, {}, Manner.NOW),
        ({"enabled": False}, {"host_killed_by": "twin"}, {}, Manner.NOW),
        ({}, {}, {"reclaim": _RECLAIM}, Manner.NOW),
        ({}, {}, {"reclaim": _HELD}, Manner.GRACEFUL),
        ({"killIfCommands": ["java"]}, {"node": node(annotations=requested())}, {}, Manner.NOW),
        ({"reclaim": {}}, {"node": node(annotations=requested())}, {}, Manner.NOW),
        ({"enabled": False, "reclaim": {}}, {"node": node(annotations=requested())}, {}, Manner.NOW),
        (
            {"killIfCommands": []},
            {"provider": provider(active=False), "node": node(annotations=requested())},
            {},
            Manner.GRACEFUL,
        ),
    ],
)
def test_kill_switch_and_reclaim_remove_at_once(
    spec: dict[str, Any], parts: dict[str, Any], status: dict[str, Any], manner: Manner
) -> None:
    target = _target(with_status(with_spec(up(**parts), **spec), **status))
    assert (target.up, target.manner) == (False, manner)


def test_deleted_machine_leaves_at_once_after_a_request() -> None:
    obs = deleted(up(machine(reclaim={}), node=node(annotations=requested())))
    target = _target(obs)
    assert (target.decider.value, target.manner) == ("Deleted", Manner.NOW)


def test_urgent_removal_never_becomes_graceful() -> None:
    obs = with_status(leaving(), shutdown=shutdown(manner=Manner.NOW))
    assert _target(obs).manner is Manner.NOW


def test_request_on_the_node_of_another_machine_is_ignored() -> None:
    stranger = node(provider_id="metal://other", annotations=requested())
    assert _target(up(machine(reclaim={}), node=stranger)).up
    assert not _target(down(machine(reclaim={}), node=stranger)).up


# A plain Node

_PLAIN = {"node": {"name": NODE}, "clusterName": None, "bootstrapSpec": None, "infrastructureSpec": None}


@pytest.mark.parametrize(("killed", "expected"), [(False, NOW + HOUR), (True, None)])
def test_end_of_a_keep_is_announced_unless_killed(killed: bool, expected: Any) -> None:
    obs = down(machine(**_PLAIN, killSwitch=killed), provider=provider(), node=UNREACHABLE)
    held = with_status(obs, reclaim=attrs.evolve(_HELD, reason=KEEP_REASON), kept_until=NOW + HOUR)
    assert look(held).status.next_transition == expected


def test_plain_node_stays_closed_without_its_kubeconfig() -> None:
    """The old connection still works, but a restarted controller could not close the Node again."""
    closed = attrs.evolve(registered(), labels={CONSENT_LABEL: NAMESPACE})
    obs = down(machine(**_PLAIN), provider=provider(), node=Present(closed), pods=Present(()))
    made = look(attrs.evolve(obs, access_lost=Unknown("KubeconfigMissing", "gone")))
    assert (made.status.phase, reason(made)) == ("Pending", "KubeconfigMissing")
