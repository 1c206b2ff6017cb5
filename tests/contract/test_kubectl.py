"""What only kubectl asks for: tables, strict fields, strategic patches, Events of the core group."""

from datetime import UTC, datetime, timedelta
from typing import Any

from fivespot.adapters.kube.client.resources import CONFIG_MAPS, EVENTS, NODES, Object, Resource
from tests.contract.apis import Given, contract
from tests.contract.definitions import BEACONS, GROUP, WIDGETS

TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json"
STRATEGIC = "application/strategic-merge-patch+json"
CORE_EVENTS = Resource("", "v1", "events", "Event", namespaced=True)


async def table(given: Given, path: str, **query: str) -> Object:
    answer = await given.http.get(path, params=query, headers={"Accept": TABLE})
    found: Object = answer.json()
    assert (found["kind"], found["apiVersion"]) == ("Table", "meta.k8s.io/v1"), found
    return found


def columns(found: Object) -> list[tuple[str, str, int]]:
    return [(column["name"], column["type"], column["priority"]) for column in found["columnDefinitions"]]


@contract
async def test_a_table_has_the_columns_of_the_definition(given: Given) -> None:
    since = (datetime.now(UTC) - timedelta(hours=50, minutes=10)).strftime("%Y-%m-%dT%H:%M:%SZ")
    spec = {"size": 3, "free": True, "order": ["x", "y"], "since": since}
    await given.create(WIDGETS, "a", spec=spec)
    status = {"status": {"conditions": [{"type": "Else", "status": "1"}, {"type": "Ready", "status": "2"}]}}
    await given.gateway.merge_patch(WIDGETS, given.namespace, "a", status, "status")
    await given.create(WIDGETS, "b", spec={"since": "never"})
    found = await table(given, given.path(WIDGETS))
    assert columns(found) == [
        ("Name", "string", 0),
        ("Size", "integer", 0),
        ("Free", "string", 0),
        ("Ready", "string", 0),
        ("First", "string", 1),
        ("Since", "date", 0),
    ]
    assert [row["cells"] for row in found["rows"]] == [
        ["a", 3, "true", "2", "x", "2d2h"],
        ["b", None, None, None, None, "<invalid>"],
    ]


@contract
async def test_a_table_without_columns_has_name_and_age(given: Given) -> None:
    await given.create(BEACONS, given.unique)
    found = await table(given, BEACONS.path(None, given.unique))
    assert columns(found) == [("Name", "string", 0), ("Age", "date", 0)]
    ((name, age),) = [row["cells"] for row in found["rows"]]
    assert name == given.unique
    assert age.endswith("s")


@contract
async def test_a_row_has_as_much_of_its_object_as_wanted(given: Given) -> None:
    made = await given.create(WIDGETS, "a", spec={"size": 1})
    kinds = {}
    for include in ("Metadata", "Object", "None"):
        (row,) = (await table(given, given.path(WIDGETS), includeObject=include))["rows"]
        item = row["object"]
        kinds[include] = item and (
            item["kind"],
            item["metadata"]["uid"] == made["metadata"]["uid"],
            "spec" in item,
        )
    assert kinds == {
        "Metadata": ("PartialObjectMetadata", True, False),
        "Object": ("Widget", True, True),
        "None": None,
    }


@contract
async def test_built_in_kinds_have_their_own_columns(given: Given) -> None:
    await given.create(CONFIG_MAPS, "a", data={"x": "1", "y": "2"})
    found = await table(given, given.path(CONFIG_MAPS, "a"))
    assert [name for name, _, _ in columns(found)] == ["Name", "Data", "Age"]
    assert found["rows"][0]["cells"][:2] == ["a", 2]
    named = {}
    for path in ("/api/v1/namespaces", "/api/v1/secrets", "/api/v1/nodes", "/api/v1/pods", "/api/v1/events"):
        named[path.rpartition("/")[2]] = [
            name for name, _, wide in columns(await table(given, path)) if not wide
        ]
    assert named == {
        "namespaces": ["Name", "Status", "Age"],
        "secrets": ["Name", "Type", "Data", "Age"],
        "nodes": ["Name", "Status", "Roles", "Age", "Version"],
        "pods": ["Name", "Ready", "Status", "Restarts", "Age"],
        "events": ["Last Seen", "Type", "Reason", "Object", "Message"],
    }


@contract
async def test_a_watch_sends_tables_and_names_the_columns_once(given: Given) -> None:
    version = (await given.gateway.list(WIDGETS)).resource_version
    for name in ("a", "b"):
        await given.create(WIDGETS, name, spec={"size": 1})
    events = await given.first_events(WIDGETS, 2, TABLE, resourceVersion=version)
    assert [(event["type"], event["object"]["rows"][0]["cells"][0]) for event in events] == [
        ("ADDED", "a"),
        ("ADDED", "b"),
    ]
    assert [bool(event["object"]["columnDefinitions"]) for event in events] == [True, False]


@contract
async def test_a_watch_can_begin_with_all_objects(given: Given) -> None:
    made = await given.create(WIDGETS, "a")
    query = {"sendInitialEvents": "true", "resourceVersionMatch": "NotOlderThan"}
    query |= {"resourceVersion": made["metadata"]["resourceVersion"], "allowWatchBookmarks": "true"}
    added, end = await given.first_events(WIDGETS, 2, **query)
    assert (added["type"], added["object"]["metadata"]["name"]) == ("ADDED", "a")
    assert end["type"] == "BOOKMARK"
    assert end["object"]["metadata"]["annotations"] == {"k8s.io/initial-events-end": "true"}


@contract
async def test_strict_validation_refuses_unknown_fields(given: Given) -> None:
    machine = {
        "apiVersion": "5spot.finos.org/v1beta1",
        "kind": "ScheduledMachine",
        "metadata": {"name": "a"},
        "spec": {"clusterNam": "x", "schedule": {"kin": "y"}},
    }
    path = f"/apis/5spot.finos.org/v1beta1/namespaces/{given.namespace}/scheduledmachines"
    status = await given.refused("POST", path, machine, fieldValidation="Strict")
    assert status["reason"] == "BadRequest"
    assert 'strict decoding error: unknown field "spec.clusterNam"' in status["message"]
    assert 'unknown field "spec.schedule.kin"' in status["message"]


@contract
async def test_a_strategic_patch_merges_lists_by_their_keys(given: Given) -> None:
    spec = {"taints": [{"key": "a", "effect": "NoSchedule"}], "podCIDRs": ["10.0.0.0/24"]}
    await given.create(NODES, given.unique, spec=spec, metadata={"labels": {"x": "1", "y": "1"}})
    conditions = [{"type": "Ready", "status": "True"}, {"type": "Else", "status": "True"}]
    path = given.path(NODES, given.unique)
    await given.asked("PATCH", f"{path}/status", {"status": {"conditions": conditions}}, type=STRATEGIC)
    patch: Any = {
        "metadata": {"labels": {"x": None, "z": "1"}},
        "spec": {"unschedulable": True, "taints": [{"key": "b", "effect": "NoExecute"}]},
    }
    changed = (await given.asked("PATCH", path, patch, type=STRATEGIC)).json()
    assert changed["spec"]["taints"] == [{"key": "b", "effect": "NoExecute"}]
    assert changed["spec"]["unschedulable"] is True
    assert {"x", "y", "z"} & changed["metadata"]["labels"].keys() == {"y", "z"}
    removal = [{"type": "Else", "$patch": "delete"}, {"type": "Ready", "reason": "Now"}]
    patch = {"status": {"conditions": removal, "$setElementOrder/conditions": [{"type": "Ready"}]}}
    changed = (await given.asked("PATCH", f"{path}/status", patch, type=STRATEGIC)).json()
    (condition,) = changed["status"]["conditions"]
    assert (condition["type"], condition["status"], condition["reason"]) == ("Ready", "True", "Now")


@contract
async def test_a_namespace_may_come_as_protocol_buffers(given: Given) -> None:
    name = f"{given.unique}-p".encode()
    metadata = b"\x0a" + bytes([len(name)]) + name + b"\x12\x00"
    raw = b"\x0a" + bytes([len(metadata)]) + metadata + b"\x12\x00\x1a\x00"
    body = b"k8s\x00\x0a\x0f\x0a\x02v1\x12\x09Namespace\x12" + bytes([len(raw)]) + raw + b"\x1a\x00\x22\x00"
    answer = await given.asked("POST", "/api/v1/namespaces", body, type="application/vnd.kubernetes.protobuf")
    assert answer.status_code == 201, answer.text
    await given.gateway.get(
        Resource("", "v1", "namespaces", "Namespace", namespaced=False), None, name.decode()
    )


@contract
async def test_events_can_be_read_in_the_core_group(given: Given) -> None:
    regarding = {"kind": "Widget", "name": "a", "namespace": given.namespace, "uid": "u"}
    body = {
        "eventTime": "2026-03-02T12:00:00.000000Z",
        "reportingController": "5spot.test/x",
        "reportingInstance": "x",
        "action": "Act",
        "reason": "Because",
        "regarding": regarding,
        "note": "a note",
        "type": "Normal",
    }
    for name, about in (("a", regarding), ("b", {**regarding, "name": "b"})):
        await given.create(EVENTS, name, **{**body, "regarding": about})
    selector = f"involvedObject.name=a,involvedObject.namespace={given.namespace},involvedObject.uid=u"
    answer = await given.http.get(given.path(CORE_EVENTS), params={"fieldSelector": selector})
    (event,) = answer.json()["items"]
    assert event["involvedObject"] == regarding
    assert {key: event[key] for key in event.keys() - {"metadata", "involvedObject"}} == {
        "eventTime": "2026-03-02T12:00:00.000000Z",
        "reportingComponent": "5spot.test/x",
        "reportingInstance": "x",
        "action": "Act",
        "reason": "Because",
        "message": "a note",
        "type": "Normal",
        "source": {},
        "firstTimestamp": None,
        "lastTimestamp": None,
    }


@contract
async def test_short_names_and_categories_are_listed(given: Given) -> None:
    found = (await given.http.get("/apis/5spot.finos.org/v1beta1")).json()["resources"]
    machines = next(entry for entry in found if entry["name"] == "scheduledmachines")
    assert (machines["shortNames"], machines["categories"]) == (["sm"], ["fivespot"])
    core = (await given.http.get("/api/v1")).json()["resources"]
    short = {entry["name"]: entry.get("shortNames") for entry in core}
    wanted = {"nodes": ["no"], "pods": ["po"], "namespaces": ["ns"], "configmaps": ["cm"], "events": ["ev"]}
    assert wanted.items() <= short.items()


@contract
async def test_the_openapi_documents_describe_fields_and_validation(given: Given) -> None:
    paths = (await given.http.get("/openapi/v3")).json()["paths"]
    assert f"apis/{GROUP}/v1" in paths
    url = paths["apis/5spot.finos.org/v1beta1"]["serverRelativeURL"]
    document = (await given.http.get(url)).json()
    one = document["paths"]["/apis/5spot.finos.org/v1beta1/namespaces/{namespace}/scheduledmachines/{name}"]
    assert "fieldValidation" in {parameter["name"] for parameter in one["patch"]["parameters"]}
    kind = {"group": "5spot.finos.org", "version": "v1beta1", "kind": "ScheduledMachine"}
    assert one["patch"]["x-kubernetes-group-version-kind"] == kind
    schema = document["components"]["schemas"]["org.finos.5spot.v1beta1.ScheduledMachine"]
    assert schema["properties"]["spec"]["properties"]["clusterName"]["description"]
