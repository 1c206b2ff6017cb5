"""Create, read and replace: names, versions, generations, and every refusal with its own words."""

import re
from datetime import UTC, datetime
from typing import Any
from uuid import uuid4

import pytest

from fivespot.adapters.kube.client.errors import AlreadyExists, Conflict, Invalid, NotFound
from fivespot.adapters.kube.client.resources import CONFIG_MAPS, EVENTS, LEASES, NODES, PODS, SECRETS
from fivespot.adapters.kube.control.machine.management_writes import send_create
from fivespot.core.decision.actions import Create, Role
from tests.contract.apis import BUDGETS, Given, contract
from tests.contract.definitions import BEACONS, GROUP, OLD_WIDGETS, WIDGETS
from tests.support.builders import ABSENT, changed
from tests.support.resources import NAMESPACES


@contract
async def test_server_sets_uid_time_and_generation(given: Given) -> None:
    metadata = {"uid": str(uuid4()), "creationTimestamp": "2001-01-01T00:00:00Z", "generation": 7}
    made = (await given.create(WIDGETS, "a", metadata=metadata, spec={"size": 1}))["metadata"]
    assert re.fullmatch(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", made["uid"])
    assert made["uid"] != metadata["uid"]
    age = datetime.now(UTC) - datetime.fromisoformat(made["creationTimestamp"])
    assert -2 <= age.total_seconds() <= 30
    assert (made["generation"], made["namespace"], made["name"]) == (1, given.namespace, "a")
    assert int(made["resourceVersion"]) > 0


@contract
async def test_type_is_required_only_for_custom_kinds(given: Given) -> None:
    body = {"metadata": {"name": "a"}}
    made = await given.asked("POST", given.path(CONFIG_MAPS), body)
    assert (made.status_code, made.json()["kind"], made.json()["apiVersion"]) == (201, "ConfigMap", "v1")
    assert (await given.refused("POST", given.path(WIDGETS), body))["reason"] == "BadRequest"


@contract
async def test_created_object_is_read_back_unchanged(given: Given) -> None:
    made = await given.create(CONFIG_MAPS, "a", data={"k": "x\x85y\u2028z"})
    assert await given.gateway.get(CONFIG_MAPS, given.namespace, "a") == made


@contract
async def test_existing_name_is_refused(given: Given) -> None:
    await given.create(CONFIG_MAPS, "a")
    with pytest.raises(AlreadyExists) as refused:
        await given.create(CONFIG_MAPS, "a")
    assert (refused.value.status, refused.value.message) == (409, 'configmaps "a" already exists')
    assert refused.value.details == {"name": "a", "kind": "configmaps"}
    await given.create(WIDGETS, "a")
    with pytest.raises(AlreadyExists) as refused:
        await given.create(WIDGETS, "a")
    assert refused.value.message == f'widgets.{GROUP} "a" already exists'
    assert refused.value.details == {"name": "a", "group": GROUP, "kind": "widgets"}


@contract
async def test_missing_object_is_named(given: Given) -> None:
    status = await given.refused("GET", given.path(WIDGETS, "a"))
    assert (status["code"], status["reason"]) == (404, "NotFound")
    assert status["message"] == f'widgets.{GROUP} "a" not found'
    assert status["details"] == {"name": "a", "group": GROUP, "kind": "widgets"}
    status = await given.refused("GET", given.path(PODS, "a"))
    assert (status["message"], status["details"]) == ('pods "a" not found', {"name": "a", "kind": "pods"})


@contract
async def test_server_can_generate_a_name(given: Given) -> None:
    body = {"metadata": {"generateName": "a-"}}
    one, other = [await given.gateway.create(CONFIG_MAPS, given.namespace, body) for _ in range(2)]
    assert re.fullmatch(r"a-[a-z0-9]{5}", one["metadata"]["name"])
    assert one["metadata"]["name"] != other["metadata"]["name"]


@contract
async def test_invalid_name_is_refused(given: Given) -> None:
    with pytest.raises(Invalid) as refused:
        await given.create(CONFIG_MAPS, "Not A Name")
    assert refused.value.status == 422
    assert refused.value.message.startswith(
        'ConfigMap "Not A Name" is invalid: metadata.name: Invalid value: "Not A Name": a lowercase RFC 1123 '
    )
    assert refused.value.causes == ("FieldValueInvalid",)
    assert refused.value.details["causes"][0]["field"] == "metadata.name"
    assert (refused.value.details["kind"], refused.value.details["name"]) == ("ConfigMap", "Not A Name")


@contract
async def test_refused_create_has_its_fields_without_values(given: Given) -> None:
    manifest = {"metadata": {"name": "a", "labels": {"k": "hunter2 !"}}, "spec": {"size": "hunter2"}}
    for path, field in (("metadata.labels", "spec.size"), ("spec.size", "metadata.labels")):
        action = Create(
            role=Role.BOOTSTRAP, name="a", manifest=changed(manifest, {path: ABSENT}), strict=True
        )
        with pytest.raises(Invalid, match=field) as refused:
            await send_create(given.gateway, WIDGETS, given.namespace, action, dry_run=True)
        assert "hunter2" not in str(refused.value)


@contract
async def test_missing_name_is_refused(given: Given) -> None:
    body = {"apiVersion": WIDGETS.api_version, "kind": "Widget", "metadata": {}}
    status = await given.refused("POST", given.path(WIDGETS), body)
    said = f'Widget.{GROUP} "" is invalid: metadata.name: Required value: name or generateName is required'
    assert (status["code"], status["message"]) == (422, said)


@contract
async def test_invalid_key_or_label_is_refused(given: Given) -> None:
    with pytest.raises(
        Invalid, match=r'data\[not a key\]: Invalid value: "not a key": a valid config key must'
    ):
        await given.create(CONFIG_MAPS, "a", data={"not a key": "x"})
    with pytest.raises(Invalid, match=r'metadata.labels: Invalid value: "no label": a valid label must be'):
        await given.create(CONFIG_MAPS, "a", metadata={"labels": {"k": "no label"}})
    with pytest.raises(Invalid) as refused:
        await given.create(CONFIG_MAPS, "a", data={"k": 1})
    assert (refused.value.status, refused.value.reason) == (400, "BadRequest")


@contract
async def test_body_for_another_path_is_refused(given: Given) -> None:
    path = given.path(CONFIG_MAPS)
    for body, said in (
        (
            {"metadata": {"name": "a", "namespace": "default"}},
            "the namespace of the provided object does not match the namespace sent on the request",
        ),
        (
            {"apiVersion": "v2", "kind": "ConfigMap", "metadata": {"name": "a"}},
            'ConfigMap in version "v2" cannot be handled as a ConfigMap',
        ),
        (
            {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}},
            'Secret in version "v1" cannot be handled as a ConfigMap',
        ),
        (b"{", ""),
    ):
        status = await given.refused("POST", path, body)
        assert (status["code"], status["reason"]) == (400, "BadRequest"), status
        assert said in status["message"]


@contract
async def test_new_object_must_not_have_a_version(given: Given) -> None:
    body = {"metadata": {"name": "a", "resourceVersion": "1"}}
    status = await given.refused("POST", given.path(CONFIG_MAPS), body)
    assert status["message"] == "resourceVersion should not be set on objects to be created"


@contract
async def test_new_object_needs_an_existing_namespace(given: Given) -> None:
    with pytest.raises(NotFound) as refused:
        await given.gateway.create(CONFIG_MAPS, f"{given.unique}-x", {"metadata": {"name": "a"}})
    assert refused.value.message == f'namespaces "{given.unique}-x" not found'
    assert refused.value.details == {"name": f"{given.unique}-x", "kind": "namespaces"}
    assert not refused.value.kind_not_served


@contract
async def test_versions_grow_over_all_kinds(given: Given) -> None:
    versions = []
    for resource in (CONFIG_MAPS, WIDGETS, SECRETS):
        made = await given.create(resource, "a")
        versions.append(int(made["metadata"]["resourceVersion"]))
    changed = await given.gateway.merge_patch(CONFIG_MAPS, given.namespace, "a", {"data": {"k": "1"}})
    versions.append(int(changed["metadata"]["resourceVersion"]))
    assert versions == sorted(set(versions))
    assert int((await given.gateway.list(CONFIG_MAPS)).resource_version) >= versions[-1]


@contract
async def test_unchanged_object_keeps_its_version(given: Given) -> None:
    made = await given.create(WIDGETS, "a", spec={"size": 1})
    again = await given.gateway.merge_patch(WIDGETS, given.namespace, "a", {"spec": {"size": 1}})
    replaced = await given.gateway.update(WIDGETS, given.namespace, made)
    assert made == again == replaced


@contract
async def test_generation_ignores_metadata_and_status(given: Given) -> None:
    ns = given.namespace
    await given.create(WIDGETS, "a", spec={"size": 1})
    label = {"metadata": {"labels": {"k": "v"}}}
    assert (await given.gateway.merge_patch(WIDGETS, ns, "a", label))["metadata"]["generation"] == 1
    status = {"status": {"seen": 1}}
    assert (await given.gateway.merge_patch(WIDGETS, ns, "a", status, "status"))["metadata"][
        "generation"
    ] == 1
    size = {"spec": {"size": 2}}
    assert (await given.gateway.merge_patch(WIDGETS, ns, "a", size))["metadata"]["generation"] == 2


@contract
async def test_some_built_in_kinds_have_no_generation(given: Given) -> None:
    assert "generation" not in (await given.create(CONFIG_MAPS, "a"))["metadata"]
    assert "generation" not in (await given.create(LEASES, "a"))["metadata"]
    assert "generation" not in (await given.create(NODES, given.unique))["metadata"]
    budget = await given.create(BUDGETS, "a", spec={"minAvailable": 1})
    assert budget["metadata"]["generation"] == 1


@contract
async def test_update_replaces_the_object(given: Given) -> None:
    made = await given.create(CONFIG_MAPS, "a", data={"k": "1", "l": "1"})
    changed = await given.gateway.update(CONFIG_MAPS, given.namespace, {**made, "data": {"k": "2"}})
    assert changed["data"] == {"k": "2"}
    assert changed["metadata"]["uid"] == made["metadata"]["uid"]
    with pytest.raises(Conflict) as refused:
        await given.gateway.update(CONFIG_MAPS, given.namespace, {**made, "data": {"k": "3"}})
    assert refused.value.message == (
        'Operation cannot be fulfilled on configmaps "a": '
        "the object has been modified; please apply your changes to "
        "the latest version and try again"
    )
    assert refused.value.details == {"name": "a", "kind": "configmaps"}


@contract
async def test_update_of_a_recreated_object_is_a_conflict(given: Given) -> None:
    made = await given.create(LEASES, "a", spec={"holderIdentity": "x"})
    await given.gateway.delete(LEASES, given.namespace, "a")
    with pytest.raises(Conflict) as gone:
        await given.gateway.update(LEASES, given.namespace, made)
    uid = made["metadata"]["uid"]
    assert gone.value.message == (
        'Operation cannot be fulfilled on leases.coordination.k8s.io "a": '
        "StorageError: invalid object, Code: 4, Key: "
        f"/registry/leases/{given.namespace}/a, ResourceVersion: 0, "
        "AdditionalErrorMsg: Precondition failed: UID in "
        f"precondition: {uid}, UID in object meta: "
    )
    again = await given.create(LEASES, "a")
    with pytest.raises(Conflict) as other:
        await given.gateway.update(LEASES, given.namespace, made)
    assert other.value.message.endswith(f"{uid}, UID in object meta: {again['metadata']['uid']}")


@contract
async def test_update_creates_only_leases_and_events(given: Given) -> None:
    lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "a"}}
    assert (await given.asked("PUT", given.path(LEASES, "a"), lease)).status_code == 201
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}
    assert (await given.refused("PUT", given.path(CONFIG_MAPS, "a"), body))["reason"] == "NotFound"


@contract
async def test_update_of_custom_kinds_and_leases_needs_a_version(given: Given) -> None:
    for resource in (WIDGETS, LEASES):
        await given.create(resource, "a")
        body = {"apiVersion": resource.api_version, "kind": resource.kind, "metadata": {"name": "a"}}
        status = await given.refused("PUT", given.path(resource, "a"), body)
        assert (status["code"], status["reason"]) == (422, "Invalid")
        assert status["message"] == (
            f'{resource.plural}.{resource.group} "a" is invalid: '
            "metadata.resourceVersion: Invalid value: 0: must be "
            "specified for an update"
        )
    await given.create(CONFIG_MAPS, "a")
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"k": "1"}}
    assert (await given.asked("PUT", given.path(CONFIG_MAPS, "a"), body)).status_code == 200


@contract
async def test_body_with_another_name_is_refused(given: Given) -> None:
    await given.create(CONFIG_MAPS, "a")
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "b"}}
    status = await given.refused("PUT", given.path(CONFIG_MAPS, "a"), body)
    assert (status["code"], status["message"]) == (
        400,
        "the name of the object (b) does not match the name on the URL (a)",
    )


@contract
async def test_object_is_read_in_every_version_of_its_kind(given: Given) -> None:
    made = await given.create(OLD_WIDGETS, "a", spec={"size": 1})
    read = await given.gateway.get(WIDGETS, given.namespace, "a")
    assert (made["apiVersion"], read["apiVersion"]) == (f"{GROUP}/v1beta1", f"{GROUP}/v1")
    assert made["metadata"]["uid"] == read["metadata"]["uid"]
    assert read["spec"] == {"size": 1}


@contract
async def test_cluster_wide_kinds_have_no_namespace(given: Given) -> None:
    made = await given.create(BEACONS, given.unique)
    assert "namespace" not in made["metadata"]
    body = {**made, "metadata": {"name": f"{given.unique}-b", "namespace": given.namespace}}
    again = await given.asked("POST", given.path(BEACONS), body)
    assert (again.status_code, "namespace" in again.json()["metadata"]) == (201, False)
    inside = f"/apis/{GROUP}/v1alpha1/namespaces/{given.namespace}/beacons"
    assert (await given.http.get(inside)).text == "404 page not found\n"


@contract
async def test_namespace_is_active_and_has_a_name_label(given: Given) -> None:
    found = await given.gateway.get(NAMESPACES, None, given.namespace)
    assert found["metadata"]["labels"] == {"kubernetes.io/metadata.name": given.namespace}
    assert (found["spec"], found["status"]) == ({"finalizers": ["kubernetes"]}, {"phase": "Active"})


@contract
async def test_new_node_has_the_not_ready_taint(given: Given) -> None:
    node = await given.create(NODES, given.unique, spec={"taints": [{"key": "k", "effect": "NoSchedule"}]})
    assert node["spec"]["taints"] == [
        {"key": "k", "effect": "NoSchedule"},
        {"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"},
    ]


@pytest.mark.quick(0)
@contract
async def test_string_data_of_a_secret_is_encoded(given: Given) -> None:
    made = await given.create(SECRETS, "a", stringData={"k": "v"})
    assert (made["data"], made["type"], "stringData" in made) == ({"k": "dg=="}, "Opaque", False)
    patched = await given.gateway.merge_patch(SECRETS, given.namespace, "a", {"stringData": {"l": "v"}})
    assert (patched["data"], "stringData" in patched) == ({"k": "dg==", "l": "dg=="}, False)
    replaced = await given.asked("PUT", given.path(SECRETS, "a"), {**patched, "stringData": {"k": "w"}})
    assert replaced.json()["data"] == {"k": "dw==", "l": "dg=="}
    assert "data" not in await given.create(SECRETS, "b", stringData=None)


def _event(given: Given) -> dict[str, Any]:
    return {
        "eventTime": "2026-01-01T00:00:00.000000Z",
        "reportingController": "5spot.finos.org/controller",
        "reportingInstance": "a",
        "action": "Act",
        "reason": "Reason",
        "type": "Normal",
        "note": "said",
        "regarding": {"kind": "ConfigMap", "namespace": given.namespace, "name": "a"},
    }


@contract
async def test_event_needs_its_required_fields(given: Given) -> None:
    event = _event(given)
    await given.create(EVENTS, "a", **event)
    for wrong in (
        {"eventTime": None},
        {"reportingController": ""},
        {"reportingInstance": ""},
        {"action": ""},
        {"reason": ""},
        {"type": "Strange"},
        {"note": "x" * 1025},
        {"regarding": {"kind": "Node", "name": "a"}},
        {"series": {"count": 1, "lastObservedTime": "2026-01-01T00:00:00.000000Z"}},
        {"series": {"count": 2}},
    ):
        with pytest.raises(Invalid) as refused:
            await given.create(EVENTS, "b", **{**event, **wrong})
        assert refused.value.message.startswith('Event "b" is invalid: '), wrong


@contract
async def test_only_the_series_of_an_event_can_change(given: Given) -> None:
    event = _event(given)
    await given.create(EVENTS, "a", **event)
    series = {"series": {"count": 2, "lastObservedTime": "2026-01-01T00:00:01.000000Z"}}
    changed = await given.gateway.merge_patch(EVENTS, given.namespace, "a", series)
    assert changed["series"] == series["series"]
    for field in ("note", "reason", "action"):
        with pytest.raises(Invalid, match="field is immutable"):
            await given.gateway.merge_patch(EVENTS, given.namespace, "a", {field: "other"})


@contract
async def test_lease_needs_a_positive_duration_and_valid_times(given: Given) -> None:
    spec = {"leaseDurationSeconds": 15, "renewTime": "2026-01-01T00:00:00.000000Z", "leaseTransitions": 0}
    assert (await given.create(LEASES, "a", spec=spec))["spec"] == spec
    for wrong in (
        {"leaseDurationSeconds": 0},
        {"leaseTransitions": -1},
        {"renewTime": "2026-01-01T00:00:00Z"},
    ):
        with pytest.raises(Invalid):
            await given.create(LEASES, "b", spec={**spec, **wrong})


@contract
async def test_unknown_fields_of_a_custom_object_are_dropped(given: Given) -> None:
    made = await given.create(
        WIDGETS, "a", spec={"parts": [{"name": "x", "strange": 1}], "free": {"x": 1}}, strange=1
    )
    assert "strange" not in made
    assert made["spec"] == {"parts": [{"name": "x"}], "free": {"x": 1}}


@contract
async def test_custom_object_must_match_its_schema(given: Given) -> None:
    for spec, reason, field in (
        ({"size": "x"}, "FieldValueTypeInvalid", "spec.size"),
        ({"parts": [{"value": "x"}]}, "FieldValueRequired", "spec.parts[0].name"),
        ({"parts": [{"name": "x"}, {"name": "x"}]}, "FieldValueDuplicate", "spec.parts[1]"),
        ({"tags": ["x", "x"]}, "FieldValueDuplicate", "spec.tags[1]"),
    ):
        with pytest.raises(Invalid) as refused:
            await given.create(WIDGETS, "a", spec=spec)
        causes = [(cause["reason"], cause["field"]) for cause in refused.value.details["causes"]]
        assert causes == [(reason, field)]
