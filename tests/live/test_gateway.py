"""The gateway and the reflector with a real API server: all operations, and their errors."""

import asyncio
import json
import tempfile
from collections.abc import AsyncIterator, Awaitable, Coroutine
from contextlib import aclosing, asynccontextmanager
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit
from uuid import uuid4

import pytest

from fivespot.adapters.clock import SystemClock
from fivespot.adapters.kube.client.errors import (
    AlreadyExists,
    ApiError,
    Conflict,
    Forbidden,
    Invalid,
    KindNotServed,
    NotFound,
    Throttled,
    Unauthorized,
    Unavailable,
)
from fivespot.adapters.kube.client.frames import WatchEvent
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.kubeconfig import KubeconfigRejected
from fivespot.adapters.kube.client.resources import (
    CONFIG_MAPS,
    CRDS,
    EVENTS,
    LEASES,
    NODES,
    PODS,
    SECRETS,
    Object,
    Resource,
)
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.watch_state import whole
from tests.live.following import tried
from tests.support.applying import apply
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import eventually
from tests.support.resources import NAMESPACES

PDBS = Resource("policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget", namespaced=True)


def run(scenario: Coroutine[Any, Any, None]) -> None:
    asyncio.run(asyncio.wait_for(scenario, 240))


@asynccontextmanager
async def world(plane: ControlPlane) -> AsyncIterator[tuple[Gateway, str]]:
    """Connect a gateway as the administrator, and create a namespace for the test."""
    name = f"gateway-{uuid4().hex[:8]}"
    async with await Gateway.connect(kubeconfig=plane.admin_kubeconfig) as gateway:
        await gateway.create(NAMESPACES, None, {"metadata": {"name": name}})
        yield gateway, name


def config_map(name: str, **data: str) -> Object:
    return {"metadata": {"name": name, "labels": {"set": data.get("set", "none")}}, "data": data}


async def watched(
    gateway: Gateway, namespace: str, version: str, count: int = 1, selector: str | None = None
) -> list[WatchEvent]:
    """Return the first `count` changes after a version."""
    stream = gateway.watch(CONFIG_MAPS, namespace, selector, resource_version=version, timeout_seconds=240)
    async with aclosing(stream):
        changes = (event async for event in stream if event.type != "BOOKMARK")
        return [await anext(changes) for _ in range(count)]


def test_object_is_created_read_patched_and_deleted(control_plane: ControlPlane) -> None:
    async def scenario() -> None:
        async with world(control_plane) as (gateway, ns):
            created = await gateway.create(CONFIG_MAPS, ns, config_map("a", k="1"))
            assert (created["kind"], created["apiVersion"]) == ("ConfigMap", "v1")
            assert "managedFields" not in created["metadata"]
            assert await gateway.get(CONFIG_MAPS, ns, "a") == created

            patched = await gateway.merge_patch(CONFIG_MAPS, ns, "a", {"data": {"k": None, "l": "2"}})
            assert patched["data"] == {"l": "2"}

            operations = [
                {"op": "test", "path": "/data/l", "value": "2"},
                {"op": "replace", "path": "/data/l", "value": "3"},
            ]
            assert (await gateway.json_patch(CONFIG_MAPS, ns, "a", operations))["data"] == {"l": "3"}

            await gateway.delete(CONFIG_MAPS, ns, "a", uid=created["metadata"]["uid"])
            with pytest.raises(NotFound) as gone:
                await gateway.get(CONFIG_MAPS, ns, "a")
            assert not gone.value.kind_not_served

    run(scenario())


def test_every_refusal_has_its_own_error(control_plane: ControlPlane) -> None:
    async def scenario() -> None:
        async with world(control_plane) as (gateway, ns):
            created = await gateway.create(CONFIG_MAPS, ns, config_map("a", k="1"))
            stale = {"metadata": {"resourceVersion": created["metadata"]["resourceVersion"]}}
            await gateway.merge_patch(CONFIG_MAPS, ns, "a", {"data": {"k": "2"}})
            test = [{"op": "test", "path": "/data/k", "value": "1"}, {"op": "remove", "path": "/data/k"}]
            nothing = Resource("nothing.example.com", "v1", "things", "Thing", namespaced=True)

            async def raises(expected: type[ApiError], attempt: Awaitable[object]) -> ApiError:
                with pytest.raises(expected) as caught:
                    await attempt
                assert type(caught.value) is expected
                return caught.value

            await raises(AlreadyExists, gateway.create(CONFIG_MAPS, ns, config_map("a")))
            await raises(Conflict, gateway.merge_patch(CONFIG_MAPS, ns, "a", {**stale, "data": {"k": "3"}}))
            await raises(Conflict, gateway.json_patch(CONFIG_MAPS, ns, "a", test))
            await raises(Conflict, gateway.delete(CONFIG_MAPS, ns, "a", uid=str(uuid4())))
            await raises(Invalid, gateway.create(CONFIG_MAPS, ns, config_map("Not A Name")))
            await raises(Invalid, gateway.merge_patch(CONFIG_MAPS, ns, "a", {"data": {"not a key": "x"}}))
            bad_key = [{"op": "add", "path": "/data/not a key", "value": "x"}]
            await raises(Invalid, gateway.json_patch(CONFIG_MAPS, ns, "a", bad_key))
            await raises(NotFound, gateway.merge_patch(CONFIG_MAPS, ns, "b", {}))
            await raises(NotFound, gateway.delete(CONFIG_MAPS, ns, "b"))
            missing = await raises(NotFound, gateway.get(nothing, ns, "a"))
            assert isinstance(missing, NotFound)
            assert missing.kind_not_served
            conflict = await raises(
                Conflict, apply(gateway, CONFIG_MAPS, ns, "a", {"data": {"k": "4"}}, "somebody-else")
            )
            assert conflict.causes == ("FieldManagerConflict",)

    run(scenario())


def test_status_is_a_sub_resource(control_plane: ControlPlane) -> None:
    async def scenario() -> None:
        name = f"node-{uuid4().hex[:8]}"
        async with await Gateway.connect(kubeconfig=control_plane.admin_kubeconfig) as gateway:
            await gateway.create(NODES, None, {"metadata": {"name": name}})
            condition = {"type": "Ready", "status": "True", "reason": "Test", "message": ""}
            body = {"status": {"conditions": [condition]}, "metadata": {"labels": {"ignored": "yes"}}}
            node = await gateway.merge_patch(NODES, None, name, body, "status")
            assert any(c["reason"] == "Test" for c in node["status"]["conditions"])
            await gateway.delete(NODES, None, name)

    run(scenario())


def test_deletion_reports_whether_the_object_still_exists(control_plane: ControlPlane) -> None:
    async def scenario() -> None:
        async with world(control_plane) as (gateway, ns):
            held = config_map("held")
            held["metadata"]["finalizers"] = ["example.com/hold"]
            await gateway.create(CONFIG_MAPS, ns, held)
            await gateway.create(CONFIG_MAPS, ns, config_map("free"))
            terminating = await gateway.delete(CONFIG_MAPS, ns, "held", propagation="Background")
            assert terminating is not None
            assert "deletionTimestamp" in terminating["metadata"]
            assert await gateway.delete(CONFIG_MAPS, ns, "free") is None
            await gateway.merge_patch(CONFIG_MAPS, ns, "held", {"metadata": {"finalizers": None}})
            with pytest.raises(NotFound):
                await gateway.get(CONFIG_MAPS, ns, "held")

    run(scenario())


def test_constants_have_the_paths_of_the_server(control_plane: ControlPlane) -> None:
    async def scenario() -> None:
        async with await Gateway.connect(kubeconfig=control_plane.admin_kubeconfig) as gateway:
            for resource in (NAMESPACES, NODES, PODS, SECRETS, CONFIG_MAPS, EVENTS, LEASES, CRDS):
                assert await gateway.resolve(resource.group, resource.kind, resource.version) == resource
                await gateway.list(resource)
            assert (await gateway.version())["gitVersion"].startswith("v1.")
            assert (await gateway.resolve("apps", "Deployment", "v1beta7")).version == "v1"
            assert (await gateway.resolve("", "Pod")) == PODS
            with pytest.raises(KindNotServed):
                await gateway.resolve("apps", "Nothing")
            with pytest.raises(KindNotServed):
                await gateway.resolve("nothing.example.com", "Nothing", "v1")

    run(scenario())


def test_list_reads_all_pages(control_plane: ControlPlane) -> None:
    async def scenario() -> None:
        async with world(control_plane) as (gateway, ns):
            await asyncio.gather(
                *(
                    gateway.create(CONFIG_MAPS, ns, config_map(f"c{n}", set="odd" if n % 2 else "even"))
                    for n in range(520)
                )
            )
            result = await gateway.list(CONFIG_MAPS, ns)
            names = {item["metadata"]["name"] for item in result.items}
            assert {f"c{n}" for n in range(520)} <= names
            assert {item["kind"] for item in result.items} == {"ConfigMap"}
            odd = await gateway.list(CONFIG_MAPS, ns, label_selector="set=odd")
            assert len(odd.items) == 260
            one = await gateway.list(
                CONFIG_MAPS, None, field_selector=f"metadata.name=c7,metadata.namespace={ns}"
            )
            assert [item["metadata"]["name"] for item in one.items] == ["c7"]

    run(scenario())


def test_watch_returns_the_changes_of_its_selection(control_plane: ControlPlane) -> None:
    """`tests/contract/test_watching.py` tests the bookmarks."""

    async def scenario() -> None:
        async with world(control_plane) as (gateway, ns):
            version = (await gateway.list(CONFIG_MAPS, ns, "set=mine")).resource_version
            watch = asyncio.create_task(watched(gateway, ns, version, 3, "set=mine"))
            await gateway.create(CONFIG_MAPS, ns, config_map("a", set="mine", text="a\x85b\u2028c"))
            await gateway.merge_patch(CONFIG_MAPS, ns, "a", {"data": {"k": "1"}})
            await gateway.create(CONFIG_MAPS, ns, config_map("b", set="other"))
            await gateway.delete(CONFIG_MAPS, ns, "a")
            told = await watch
            assert [event.type for event in told] == ["ADDED", "MODIFIED", "DELETED"]
            assert {event.object["metadata"]["name"] for event in told} == {"a"}
            assert told[0].object["data"]["text"] == "a\x85b\u2028c"
            assert "managedFields" not in told[0].object["metadata"]

    run(scenario())


def test_missing_permission_is_named(control_plane: ControlPlane) -> None:
    user = f"stranger-{uuid4().hex[:8]}"

    async def scenario() -> None:
        text = control_plane.kubeconfig_text(user)
        async with await Gateway.from_kubeconfig(text, allow_local=True) as gateway:
            with pytest.raises(Forbidden, match='grant verb "get" on resource "pods" in API group ""'):
                await gateway.get(PODS, "default", "a")
            with pytest.raises(Forbidden, match='grant verb "watch" on resource "configmaps"'):
                await watched(gateway, "default", "1")
            with pytest.raises(
                Forbidden, match=r'"leases" in API group "coordination\.k8s\.io" in namespace default'
            ):
                await gateway.create(LEASES, "default", {"metadata": {"name": "a"}})

    run(scenario())
    events = [event for event in control_plane.audit_events() if event["user"].get("username") == user]
    asked = [event["verb"] for event in events if event["stage"] == "ResponseComplete"]
    assert asked == ["get", "watch", "create"]


def test_local_child_kubeconfig_needs_the_option(control_plane: ControlPlane) -> None:
    async def scenario() -> None:
        with pytest.raises(KubeconfigRejected, match="allow-local-child"):
            await Gateway.from_kubeconfig(control_plane.kubeconfig_text("x"), allow_local=False)

    run(scenario())


def test_certificate_with_another_key_is_refused(control_plane: ControlPlane) -> None:
    async def scenario() -> None:
        one, other = (control_plane.kubeconfig_text("x").splitlines() for _ in range(2))
        mixed = [b if "client-key-data" in b else a for a, b in zip(one, other, strict=True)]
        with pytest.raises(KubeconfigRejected, match="readable, and match"):
            await Gateway.from_kubeconfig("\n".join(mixed), allow_local=True)

    run(scenario())


def test_no_key_stays_in_the_temporary_folder(
    control_plane: ControlPlane, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    text = control_plane.kubeconfig_text("admin", ["system:masters"])
    dead = text.replace(control_plane.url, "https://127.0.0.1:1")

    def left() -> list[Path]:
        return list(tmp_path.iterdir())

    async def scenario() -> None:
        async with await Gateway.connect(kubeconfig=control_plane.admin_kubeconfig) as gateway:
            assert left() == []
            await asyncio.gather(*(gateway.list(NODES) for _ in range(20)))
        async with await Gateway.from_kubeconfig(dead, allow_local=True) as gateway:
            assert left() == []
            with pytest.raises(Unavailable):
                await gateway.create(NODES, None, {"metadata": {"name": "a"}})
        assert left() == []

    run(scenario())


def test_two_gateways_of_one_kubeconfig_are_independent(control_plane: ControlPlane) -> None:
    async def scenario() -> None:
        path = control_plane.admin_kubeconfig
        async with await Gateway.connect(kubeconfig=path) as one:
            async with await Gateway.connect(kubeconfig=path) as other:
                await other.list(NODES)
            await one.list(NODES)
            with pytest.raises(Unavailable):
                await other.list(NODES)

    run(scenario())


def test_pod_without_a_cluster_uses_its_account(
    control_plane: ControlPlane, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    address = urlsplit(control_plane.url)
    stray = tmp_path / "stray"
    stray.write_text("{}")
    monkeypatch.setenv("KUBECONFIG", str(stray))
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", str(address.hostname))
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", str(address.port))

    async def scenario() -> None:
        async with world(control_plane) as (admin, ns):
            accounts = await admin.resolve("", "ServiceAccount")
            await tried(lambda: admin.get(accounts, ns, "default"), NotFound)
            token = tmp_path / "token"
            token.write_text("not.a.token\n")
            (tmp_path / "namespace").write_text(f"{ns}\n")
            (tmp_path / "ca.crt").write_bytes(control_plane.ca_file.read_bytes())
            async with await Gateway.connect(service_account=tmp_path) as gateway:
                assert gateway.namespace == ns
                with pytest.raises(Unauthorized):
                    await gateway.get(PODS, ns, "a")
                # The kubelet replaces the token's file. The gateway ignores the newline at its end.
                token.write_text(control_plane.kubectl("create", "token", "default", "-n", ns))
                with pytest.raises(Forbidden, match=f"system:serviceaccount:{ns}:default"):
                    await gateway.get(PODS, ns, "a")

    run(scenario())


async def running_pod(gateway: Gateway, ns: str, name: str) -> Object:
    body = {
        "metadata": {"name": name, "labels": {"app": name}},
        "spec": {"containers": [{"name": "c", "image": "none"}], "terminationGracePeriodSeconds": 0},
    }
    # A controller creates the namespace's default ServiceAccount, so the first attempts may be forbidden.
    pod: Object = await tried(lambda: gateway.create(PODS, ns, body), Forbidden)
    status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
    await gateway.merge_patch(PODS, ns, name, {"status": status}, "status")
    return pod


def test_eviction_without_a_budget_deletes_the_pod(control_plane: ControlPlane) -> None:
    async def scenario() -> None:
        async with world(control_plane) as (gateway, ns):
            pod = await running_pod(gateway, ns, "a")
            with pytest.raises(Conflict):
                await gateway.evict(ns, "a", uid=str(uuid4()))
            await gateway.evict(ns, "a", uid=pod["metadata"]["uid"], grace_seconds=0)
            with pytest.raises(NotFound):
                await gateway.evict(ns, "a")

    run(scenario())


def test_eviction_is_refused_by_its_budget(control_plane: ControlPlane) -> None:
    async def scenario() -> None:
        async with world(control_plane) as (gateway, ns):
            await running_pod(gateway, ns, "a")
            budget = {
                "metadata": {"name": "a"},
                "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "a"}}},
            }
            await gateway.create(PDBS, ns, budget)
            with pytest.raises(Throttled) as refused:
                await gateway.evict(ns, "a")
            assert refused.value.cause == "DisruptionBudget"
            await gateway.merge_patch(PDBS, ns, "a", {"spec": {"minAvailable": 0}})
            await tried(lambda: gateway.evict(ns, "a", grace_seconds=0), Throttled)
            with pytest.raises(NotFound):
                await gateway.get(PODS, ns, "a")

    run(scenario())


class Seen:
    """The changes that a reflector has reported."""

    def __init__(self) -> None:
        self.changes: list[tuple[str, str]] = []
        self.served: list[bool] = []

    def change(self, key: tuple[str, str], old: Object | None, new: Object | None) -> None:
        kind = "added" if old is None else "deleted" if new is None else "changed"
        self.changes.append((kind, key[1]))

    def reflector(self, gateway: Gateway, resource: Resource, **options: Any) -> Reflector:
        return Reflector(
            gateway,
            resource,
            clock=SystemClock(),
            read=whole,
            on_change=self.change,
            on_served_change=self.served.append,
            **options,
        )


@asynccontextmanager
async def running(reflector: Reflector) -> AsyncIterator[None]:
    task = asyncio.create_task(reflector.run())
    try:
        await reflector.synced.wait()
        yield
        assert not task.done(), task
    finally:
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)


def test_reflector_caches_own_writes_at_once(control_plane: ControlPlane) -> None:
    async def scenario() -> None:
        async with world(control_plane) as (gateway, ns):
            await gateway.create(CONFIG_MAPS, ns, config_map("a", set="mine"))
            seen = Seen()
            reflector = seen.reflector(gateway, CONFIG_MAPS, namespace=ns, label_selector="set=mine")
            async with running(reflector):
                assert seen.changes == [("added", "a")]
                await gateway.create(CONFIG_MAPS, ns, config_map("b", set="mine"))
                await gateway.create(CONFIG_MAPS, ns, config_map("c", set="other"))
                await eventually(lambda: reflector.get(ns, "b") is not None, "b")
                patched = await gateway.merge_patch(CONFIG_MAPS, ns, "b", {"data": {"k": "1"}})
                reflector.feed(patched)
                assert reflector.get(ns, "b") == patched
                await gateway.delete(CONFIG_MAPS, ns, "a")
                reflector.forget(ns, "a")
                assert reflector.get(ns, "a") is None
                # For a watch with a selector, an object that no longer matches is deleted.
                await gateway.merge_patch(CONFIG_MAPS, ns, "b", {"metadata": {"labels": {"set": "other"}}})
                await eventually(lambda: len(reflector) == 0, "b leaves")
                assert seen.changes == [
                    ("added", "a"),
                    ("added", "b"),
                    ("changed", "b"),
                    ("deleted", "a"),
                    ("deleted", "b"),
                ]
                assert (reflector.items(), reflector.restart_reasons.total(), seen.served) == ([], 0, [])

    run(scenario())


def crd(group: str) -> Object:
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    names = {"plural": "oddities", "singular": "oddity", "kind": "Oddity"}
    spec = {"group": group, "scope": "Namespaced", "names": names, "versions": [version]}
    return {"metadata": {"name": f"oddities.{group}"}, "spec": spec}


def test_unserved_kind_is_never_a_deletion(control_plane: ControlPlane) -> None:
    group = f"g{uuid4().hex[:8]}.example.com"
    oddities = Resource(group, "v1", "oddities", "Oddity", namespaced=True)

    async def scenario() -> None:
        async with world(control_plane) as (gateway, ns):
            seen = Seen()
            reflector = seen.reflector(gateway, oddities)
            assert 24 <= await reflector.step() <= 36
            assert (reflector.served, reflector.synced.is_set(), seen.served) == (False, True, [False])

            await gateway.create(CRDS, None, crd(group))
            await tried(lambda: gateway.list(oddities), NotFound, Unavailable)
            await tried(lambda: gateway.document(f"/apis/{group}/v1"), NotFound)
            assert await gateway.resolve(group, "Oddity") == oddities
            await gateway.create(oddities, ns, {"metadata": {"name": "a"}})
            assert await reflector.step() == 0
            assert (reflector.served, seen.served, seen.changes) == (True, [False, True], [("added", "a")])

            heard = reflector._last_response_at
            stream = asyncio.create_task(reflector.step())
            await eventually(lambda: reflector._last_response_at > heard, "the stream is open")
            await gateway.delete(CRDS, None, f"oddities.{group}")
            await stream
            # The server first deletes all objects, and reports that.
            # The end of the kind itself is not a deletion.
            told = list(seen.changes)
            while reflector.served:
                await asyncio.sleep(0.05)
                await reflector.step()
            assert seen.changes[: len(told)] == told
            assert (reflector.served, reflector.items(), seen.served) == (False, [], [False, True, False])
            with pytest.raises(KindNotServed):
                await gateway.resolve(group, "Oddity")

    run(scenario())


def test_audit_log_has_our_field_manager(control_plane: ControlPlane) -> None:
    async def scenario() -> None:
        async with world(control_plane) as (gateway, ns):
            created = await gateway.create(CONFIG_MAPS, ns, config_map("a"), "5spot-test")
            assert created["metadata"]["name"] == "a"
            fields = json.loads(
                control_plane.kubectl(
                    "get", "configmap", "a", "-n", ns, "-o", "json", "--show-managed-fields"
                )
            )
            assert [m["manager"] for m in fields["metadata"]["managedFields"]] == ["5spot-test"]

    run(scenario())
    agents = {event.get("userAgent", "") for event in control_plane.audit_events()}
    assert any(agent.startswith("5spot/") for agent in agents)
