"""The status sub-resource keeps two writers apart, in both directions."""

import pytest

from fivespot.adapters.kube.client.errors import Conflict, NotFound
from fivespot.adapters.kube.client.resources import NODES, PODS
from tests.contract.apis import BUDGETS, Given, contract
from tests.contract.definitions import BEACONS, OLD_WIDGETS, WIDGETS
from tests.support.resources import NAMESPACES

CONDITION = {"type": "Test", "status": "True", "reason": "Test", "message": ""}


@contract
async def test_new_custom_object_has_no_status(given: Given) -> None:
    assert "status" not in await given.create(WIDGETS, "a", spec={"size": 1}, status={"k": 1})


@contract
async def test_write_to_the_object_keeps_its_status(given: Given) -> None:
    ns = given.namespace
    await given.create(WIDGETS, "a", spec={"size": 1})
    await given.gateway.merge_patch(WIDGETS, ns, "a", {"status": {"k": 1}}, "status")
    changed = await given.gateway.merge_patch(WIDGETS, ns, "a", {"spec": {"size": 2}, "status": {"k": 2}})
    assert (changed["spec"], changed["status"]) == ({"size": 2}, {"k": 1})
    replaced = await given.gateway.update(WIDGETS, ns, {**changed, "spec": {"size": 3}, "status": {}})
    assert (replaced["spec"], replaced["status"]) == ({"size": 3}, {"k": 1})


@contract
async def test_write_to_a_custom_status_changes_nothing_else(given: Given) -> None:
    await given.create(WIDGETS, "a", spec={"size": 1})
    body = {
        "metadata": {"labels": {"l": "1"}, "finalizers": ["a.b/c"]},
        "spec": {"size": 2},
        "status": {"k": 1},
    }
    changed = await given.gateway.merge_patch(WIDGETS, given.namespace, "a", body, "status")
    assert (changed["spec"], changed["status"]) == ({"size": 1}, {"k": 1})
    assert not {"labels", "finalizers"} & set(changed["metadata"])


@contract
async def test_put_replaces_a_status_of_the_same_version(given: Given) -> None:
    made = await given.create(WIDGETS, "a", spec={"size": 1})
    path = given.path(WIDGETS, "a", "status")
    answer = await given.asked("PUT", path, {**made, "spec": {}, "status": {"k": 1}})
    assert (answer.status_code, answer.json()["spec"], answer.json()["status"]) == (
        200,
        {"size": 1},
        {"k": 1},
    )
    status = await given.refused("PUT", path, {**made, "status": {"k": 2}})
    assert status["reason"] == "Conflict"


@contract
async def test_status_patch_can_check_the_version(given: Given) -> None:
    made = await given.create(WIDGETS, "a")
    body = {"metadata": {"resourceVersion": made["metadata"]["resourceVersion"]}, "status": {"k": 1}}
    await given.gateway.merge_patch(WIDGETS, given.namespace, "a", body, "status")
    with pytest.raises(Conflict):
        await given.gateway.merge_patch(WIDGETS, given.namespace, "a", {**body, "status": {"k": 2}}, "status")


@contract
async def test_status_is_patched_in_every_version(given: Given) -> None:
    await given.create(WIDGETS, "a")
    changed = await given.gateway.merge_patch(
        OLD_WIDGETS, given.namespace, "a", {"status": {"k": 1}}, "status"
    )
    assert changed["apiVersion"] == OLD_WIDGETS.api_version
    read = await given.asked("GET", given.path(WIDGETS, "a", "status"))
    assert (read.json()["apiVersion"], read.json()["status"]) == (WIDGETS.api_version, {"k": 1})


@pytest.mark.quick(0)
@contract
async def test_status_without_a_sub_resource_is_a_normal_field(given: Given) -> None:
    made = await given.create(BEACONS, given.unique, status={"k": 1})
    assert made["status"] == {"k": 1}
    changed = await given.gateway.merge_patch(BEACONS, None, given.unique, {"status": {"k": 2}})
    assert (changed["status"], changed["metadata"]["generation"]) == ({"k": 2}, 2)
    with pytest.raises(NotFound):
        await given.gateway.merge_patch(BEACONS, None, given.unique, {"status": {"k": 3}}, "status")


@contract
async def test_node_is_created_with_its_status(given: Given) -> None:
    node = await given.create(NODES, given.unique, status={"conditions": [CONDITION]})
    assert [c["type"] for c in node["status"]["conditions"]] == ["Test"]
    body = {"spec": {"unschedulable": True}, "status": {"conditions": []}}
    cordoned = await given.gateway.merge_patch(NODES, None, given.unique, body)
    assert cordoned["spec"]["unschedulable"] is True
    assert [c["type"] for c in cordoned["status"]["conditions"]] == ["Test"]
    body = {"spec": {"unschedulable": None}, "status": {"conditions": [{**CONDITION, "type": "Other"}]}}
    changed = await given.gateway.merge_patch(NODES, None, given.unique, body, "status")
    assert changed["spec"]["unschedulable"] is True
    assert [c["type"] for c in changed["status"]["conditions"]] == ["Other"]


@contract
async def test_built_in_status_write_changes_labels_too(given: Given) -> None:
    await given.create(NODES, given.unique)
    body = {"metadata": {"labels": {"l": "1"}}}
    changed = await given.gateway.merge_patch(NODES, None, given.unique, body, "status")
    assert changed["metadata"]["labels"] == {"l": "1"}


@contract
async def test_new_budget_has_an_empty_status_and_a_generation(given: Given) -> None:
    made = await given.create(BUDGETS, "a", spec={"minAvailable": 1}, status={"disruptionsAllowed": 5})
    assert (made["status"]["disruptionsAllowed"], made["metadata"]["generation"]) == (0, 1)
    body = {"spec": {"minAvailable": 0}, "status": {"disruptionsAllowed": 5}}
    changed = await given.gateway.merge_patch(BUDGETS, given.namespace, "a", body)
    assert changed["metadata"]["generation"] == 2
    assert changed["status"]["disruptionsAllowed"] != 5


@contract
async def test_namespace_and_pod_have_a_status_path(given: Given) -> None:
    for path in (given.path(NAMESPACES, given.namespace, "status"), given.path(PODS, "a", "status")):
        answer = await given.http.get(path)
        assert answer.headers["Content-Type"] == "application/json"
