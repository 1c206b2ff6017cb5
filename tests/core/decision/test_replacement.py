"""Each replacement drains its Node, each drain ends, and a host that never joins gets a back-off."""

from datetime import timedelta

import attrs
import pytest

from fivespot.core.api.machine_status import LastNode, Provisioning
from fivespot.core.decision.actions import Part
from fivespot.core.decision.knowledge import Present, Unknown
from fivespot.core.decision.observation import BlockedEviction
from fivespot.core.decision.status.judge import find_troubles
from fivespot.core.names import CAPI_PAUSED_ANNOTATION, FIELD_MANAGER, SKIP_REMEDIATION
from tests.model.observations import (
    CACHED,
    GONE,
    HOUR,
    KUBELET_WAIT,
    NOW,
    SECOND,
    at_rest,
    capi,
    cordoned,
    down,
    infrastructure,
    kinds,
    look,
    machine,
    pod,
    provider,
    reporting,
    shutdown,
    standing,
    up,
    with_status,
    young_capi,
)

FIVE = timedelta(minutes=5)
_WORK = {"pods": Present((pod(),)), "blocked": (BlockedEviction(uid=pod().uid, by="a budget"),)}


def _failed_with_work(**spec):
    failing = reporting(infrastructure(), failure="ProvisionFailed")
    parts = {"capi_machine": young_capi(), "infrastructure": failing, "node": cordoned(provider_id="")}
    return at_rest(at_rest(standing(machine(**spec), **parts, **_WORK), NOW - FIVE))


def _unhealthy_with_work(**spec):
    marked = capi(unhealthy="KernelDeadlock", annotations={SKIP_REMEDIATION: FIELD_MANAGER})
    return at_rest(up(machine(**spec), capi_machine=marked, node=cordoned(), **_WORK))


@pytest.mark.parametrize("replaced", [_failed_with_work, _unhealthy_with_work])
def test_replacement_evicts_until_the_drain_times_out(replaced):
    obs = replaced()
    assert (kinds(look(obs))[-1], look(obs).wake_at) == ("EvictPod", NOW + FIVE)
    assert kinds(look(obs, NOW + FIVE)) == ["DeletePod"]
    assert kinds(look(obs, NOW + FIVE + KUBELET_WAIT))[-2:] == ["Delete machine", "DeletePod"]
    assert "Delete machine" not in kinds(look(replaced(onDrainTimeout="Hold"), NOW + HOUR))


def test_replacement_stores_its_own_deadline_before_it_evicts(subtests):
    for name, earlier in {"no removal": None, "an overdue removal": shutdown(NOW - HOUR)}.items():
        with subtests.test(name):
            made = look(with_status(_unhealthy_with_work(), shutdown=earlier))
            assert (kinds(made), made.status.shutdown.drain_deadline) == ([], NOW + FIVE)


def _joining():
    return at_rest(standing(capi_machine=young_capi(created_at=NOW), node=GONE))


@pytest.mark.parametrize("part", [Part.BOOTSTRAP, Part.INFRASTRUCTURE])
def test_machine_that_cannot_join_without_a_part_is_replaced(part):
    assert look(attrs.evolve(_joining(), **{part.value: CACHED})).confirm == (part,)
    made = look(at_rest(attrs.evolve(_joining(), **{part.value: GONE})))
    assert kinds(made) == ["Delete machine"]
    assert f"its {part.value} object was deleted" in made.status.message


def test_missing_part_spares_what_may_still_work(subtests):
    lacking = attrs.evolve(_joining(), bootstrap=GONE)
    spared = {
        "joined": up(bootstrap=GONE, infrastructure=GONE),
        "paused": attrs.evolve(
            lacking, capi_machine=young_capi(created_at=NOW, annotations={CAPI_PAUSED_ANNOTATION: ""})
        ),
        "unreadable": attrs.evolve(lacking, bootstrap=Unknown("Unavailable")),
        "invalid spec": attrs.evolve(lacking, machine=attrs.evolve(lacking.machine, spec=None)),
    }
    for name, obs in spared.items():
        with subtests.test(name):
            assert at_rest(obs).machine.status.provisioning == obs.machine.status.provisioning


def test_recovery_ends_the_drain():
    made = look(attrs.evolve(_unhealthy_with_work(), capi_machine=capi()))
    assert (kinds(made), made.status.shutdown, made.status.phase) == (["Uncordon"], None, "Active")


@pytest.mark.parametrize("active", [True, False])
def test_node_that_has_had_its_drain_gets_no_second_one(active):
    obs = _failed_with_work()
    left = down(obs.machine, provider=provider(active), last_node=obs.node, **_WORK)
    assert kinds(look(left, NOW + FIVE)) == ["DeleteNode"]
    assert "DeleteNode" not in kinds(look(left, NOW + FIVE - SECOND))


@pytest.mark.parametrize("active", [True, False])
def test_drain_of_a_node_without_a_machine_times_out(active):
    def returned(**spec):
        obs = down(machine(**spec), provider=provider(active), last_node=cordoned(uid="new"), **_WORK)
        return at_rest(with_status(obs, last_node=LastNode(cluster="grid", name="node-1", uid="old")))

    obs = returned()
    assert (kinds(look(obs)), look(obs).wake_at) == (["EvictPod"], NOW + FIVE)
    assert kinds(look(obs, NOW + FIVE)) == ["DeletePod", "DeleteNode"]
    assert kinds(look(returned(onDrainTimeout="Hold"), NOW + HOUR)) == ["EvictPod"]


@pytest.mark.parametrize(("before", "minutes"), [(None, 5), (1, 10), (2, 20), (9, 60)])
def test_health_check_of_a_host_that_never_joins_backs_off_and_shows(before, minutes):
    joining = with_status(
        standing(capi_machine=young_capi(created_at=NOW), node=GONE),
        provisioning=Provisioning(attempt=before),
    )
    condemned = young_capi(created_at=NOW, unhealthy="NodeStartupTimeout")
    obs, due = (
        at_rest(attrs.evolve(at_rest(joining), capi_machine=condemned)),
        NOW + timedelta(minutes=minutes),
    )
    assert (kinds(look(obs, due - SECOND)), kinds(look(obs, due))) == ([], ["Delete machine"])
    assert {each.reason for each in find_troubles(obs.machine.status, NOW)} == {
        "ProvisioningTimedOut",
        "JoinRetried",
    }


def test_unhealthy_machine_without_a_node_is_left_to_cluster_api():
    obs = at_rest(up(machine(onDrainTimeout="Hold"), capi_machine=capi(unhealthy="NodeDeleted"), node=CACHED))
    assert kinds(look(obs)) == ["Delete machine"]
