"""Watches: what is told, from when on, in which words, and how a stream ends."""

import asyncio
import json
import time
import zlib
from collections.abc import AsyncIterator, Callable
from contextlib import aclosing, asynccontextmanager
from typing import Any

import pytest

from fivespot.adapters.kube.client.errors import Gone, Invalid
from fivespot.adapters.kube.client.frames import WatchEvent
from fivespot.adapters.kube.client.resources import CONFIG_MAPS, NODES, PODS, Resource
from tests.contract.apis import SECONDS, Given, contract
from tests.contract.definitions import OLD_WIDGETS, WIDGETS

MATCH = {"labels": {"set": "mine"}}
OTHER = {"labels": {"set": "other"}}


class Heard:
    """What a stream has told so far."""

    def __init__(self) -> None:
        self.opened = asyncio.Event()
        self.bookmarks: list[WatchEvent] = []
        self._events: asyncio.Queue[WatchEvent] = asyncio.Queue()

    def hear(self, event: WatchEvent) -> None:
        if event.type == "BOOKMARK":
            self.bookmarks.append(event)
        else:
            self._events.put_nowait(event)

    async def next(self, count: int) -> list[WatchEvent]:
        """The next events, when they have come."""
        return [await self._events.get() for _ in range(count)]

    def nothing(self) -> bool:
        """Whether all that was told has been taken."""
        return self._events.empty()


@asynccontextmanager
async def watched(
    given: Given,
    resource: Resource = WIDGETS,
    version: str = "",
    *,
    everywhere: bool = False,
    **selectors: str,
) -> AsyncIterator[Heard]:
    """A stream from a version on; from now on when none is given."""
    home = given.namespace if resource.namespaced and not everywhere else None
    version = version or (await given.gateway.list(resource, home)).resource_version
    heard = Heard()

    async def follow() -> None:
        stream = given.gateway.watch(
            resource,
            home,
            resource_version=version,
            timeout_seconds=SECONDS,
            opened=heard.opened.set,
            **selectors,
        )
        async with aclosing(stream):
            async for event in stream:
                heard.hear(event)

    task = asyncio.create_task(follow())
    try:
        await heard.opened.wait()
        yield heard
    finally:
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)


async def collected(
    given: Given, seconds: float, version: str, opened: Callable[[], None] = lambda: None
) -> list[WatchEvent]:
    """A stream of widgets to its end."""
    stream = given.gateway.watch(
        WIDGETS, given.namespace, resource_version=version, timeout_seconds=seconds, opened=opened
    )
    async with aclosing(stream):
        return [event async for event in stream]


def unpacked(packed: bytes) -> list[Any]:
    """The complete events in the parts that have come so far."""
    text = b""
    while packed:
        unpacker = zlib.decompressobj(wbits=31)
        text += unpacker.decompress(packed)
        packed = unpacker.unused_data
    return [json.loads(line) for line in text.split(b"\n")[:-1]]


def told(events: list[WatchEvent]) -> list[tuple[str, str]]:
    return [(event.type, event.object["metadata"]["name"]) for event in events]


@contract
async def test_changes_arrive_in_order_with_growing_versions(given: Given) -> None:
    async with watched(given) as heard:
        await given.create(WIDGETS, "a")
        await given.gateway.merge_patch(WIDGETS, given.namespace, "a", {"spec": {"size": 1}})
        await given.create(WIDGETS, "b")
        await given.gateway.delete(WIDGETS, given.namespace, "a")
        events = await heard.next(4)
    assert told(events) == [("ADDED", "a"), ("MODIFIED", "a"), ("ADDED", "b"), ("DELETED", "a")]
    versions = [int(event.resource_version) for event in events]
    assert versions == sorted(set(versions))


@contract
async def test_watch_starts_from_any_remembered_version(given: Given) -> None:
    first = await given.create(WIDGETS, "a")
    await given.create(WIDGETS, "b")
    await given.gateway.delete(WIDGETS, given.namespace, "a")
    async with watched(given, version=first["metadata"]["resourceVersion"]) as heard:
        assert told(await heard.next(2)) == [("ADDED", "b"), ("DELETED", "a")]


@contract
async def test_watch_without_a_version_starts_with_existing_objects(given: Given) -> None:
    await given.create(WIDGETS, "a")
    await given.create(WIDGETS, "b")
    for version in ({}, {"resourceVersion": "0"}):
        events = await given.first_events(WIDGETS, 2, **version)
        assert [(e["type"], e["object"]["metadata"]["name"]) for e in events] == [
            ("ADDED", "a"),
            ("ADDED", "b"),
        ]


@contract
async def test_bookmark_marks_the_end_of_the_initial_objects(
    given: Given,
) -> None:
    """In parts that are compressed each on its own: httpx would read the first part and lose the others."""
    await given.create(WIDGETS, "a")
    # A watch begins with what the server's cache has. Wait until that has the object.
    await given.first_events(WIDGETS, 1, resourceVersion="0")
    query = {"watch": "true", "timeoutSeconds": str(SECONDS), "resourceVersion": "0"}
    query |= {"allowWatchBookmarks": "true"}
    packed, events = b"", list[Any]()
    headers = {"Accept-Encoding": "gzip"}
    async with (
        given.http.stream("GET", given.path(WIDGETS), params=query, headers=headers) as answer,
        aclosing(answer.aiter_raw()) as parts,
    ):
        assert answer.headers["Content-Encoding"] == "gzip"
        while len(events) < 3:
            packed += await anext(parts)
            before, events = len(events), unpacked(packed)
            if before < 2 <= len(events):
                await given.create(WIDGETS, "b")
    assert [event["type"] for event in events] == ["ADDED", "BOOKMARK", "ADDED"]
    assert events[1]["object"]["metadata"]["annotations"] == {"k8s.io/initial-events-end": "true"}


@contract
async def test_event_has_the_object_with_its_type(given: Given) -> None:
    for resource in (WIDGETS, CONFIG_MAPS):
        async with watched(given, resource, field_selector="metadata.name=a") as heard:
            made = await given.create(resource, "a")
            assert [event.object for event in await heard.next(1)] == [made]


@contract
async def test_watch_of_an_old_version_returns_that_version(given: Given) -> None:
    async with watched(given, OLD_WIDGETS) as heard:
        await given.create(WIDGETS, "a")
        assert [event.object["apiVersion"] for event in await heard.next(1)] == [OLD_WIDGETS.api_version]


@contract
async def test_deletion_event_has_the_last_state_and_a_new_version(given: Given) -> None:
    made = await given.create(WIDGETS, "a", spec={"size": 1})
    async with watched(given) as heard:
        await given.gateway.delete(WIDGETS, given.namespace, "a")
        (event,) = await heard.next(1)
    assert (event.type, event.object["spec"]) == ("DELETED", {"size": 1})
    assert int(event.resource_version) > int(made["metadata"]["resourceVersion"])


@contract
async def test_removal_of_the_last_finalizer_is_one_deletion_event(given: Given) -> None:
    await given.create(WIDGETS, "a", metadata={"finalizers": ["5spot.test/hold"]})
    async with watched(given) as heard:
        await given.gateway.delete(WIDGETS, given.namespace, "a")
        await given.gateway.merge_patch(WIDGETS, given.namespace, "a", {"metadata": {"finalizers": None}})
        await given.create(WIDGETS, "b")
        events = await heard.next(3)
    assert told(events) == [("MODIFIED", "a"), ("DELETED", "a"), ("ADDED", "b")]
    assert events[1].object["metadata"]["finalizers"] == ["5spot.test/hold"]


@contract
async def test_pod_deletion_has_two_events(given: Given) -> None:
    await given.server.may_have_pods(given)
    await given.create(PODS, "a", spec={"containers": [{"name": "c", "image": "none"}]})
    async with watched(given, PODS) as heard:
        await given.gateway.delete(PODS, given.namespace, "a")
        events = await heard.next(2)
    assert told(events) == [("MODIFIED", "a"), ("DELETED", "a")]
    assert all("deletionTimestamp" in event.object["metadata"] for event in events)


@contract
async def test_objects_entering_or_leaving_a_selection_are_events(given: Given) -> None:
    ns = given.namespace
    await given.create(WIDGETS, "a", metadata=OTHER)
    async with watched(given, label_selector="set=mine") as heard:
        await given.gateway.merge_patch(WIDGETS, ns, "a", {"spec": {"size": 1}})
        await given.gateway.merge_patch(WIDGETS, ns, "a", {"metadata": MATCH})
        await given.gateway.merge_patch(WIDGETS, ns, "a", {"spec": {"size": 2}})
        left = await given.gateway.merge_patch(WIDGETS, ns, "a", {"metadata": OTHER, "spec": {"size": 3}})
        await given.gateway.delete(WIDGETS, ns, "a")
        await given.create(WIDGETS, "b", metadata=MATCH)
        events = await heard.next(4)
    assert told(events) == [("ADDED", "a"), ("MODIFIED", "a"), ("DELETED", "a"), ("ADDED", "b")]
    # As it was when it was last in the selection, under the version that took it out.
    assert events[2].object["spec"] == {"size": 2}
    assert events[2].object["metadata"]["labels"] == MATCH["labels"]
    assert events[2].resource_version == left["metadata"]["resourceVersion"]


@contract
async def test_watch_of_one_name_reports_no_other(given: Given) -> None:
    async with watched(given, field_selector="metadata.name=b") as heard:
        await given.create(WIDGETS, "a")
        await given.create(WIDGETS, "b")
        await given.gateway.delete(WIDGETS, given.namespace, "a")
        await given.gateway.delete(WIDGETS, given.namespace, "b")
        assert told(await heard.next(2)) == [("ADDED", "b"), ("DELETED", "b")]


@contract
async def test_pods_are_watched_by_their_node(given: Given) -> None:
    await given.server.may_have_pods(given)
    async with watched(given, PODS, everywhere=True, field_selector=f"spec.nodeName={given.unique}") as heard:
        for name, spec in (("a", {}), ("b", {"nodeName": given.unique})):
            await given.create(PODS, name, spec={"containers": [{"name": "c", "image": "none"}], **spec})
        assert told(await heard.next(1)) == [("ADDED", "b")]


@contract
async def test_watch_of_all_namespaces_reports_each(given: Given) -> None:
    async with watched(given, everywhere=True, label_selector=f"run={given.unique}") as heard:
        await given.create(WIDGETS, "a", metadata={"labels": {"run": given.unique}})
        assert told(await heard.next(1)) == [("ADDED", "a")]


@contract
async def test_watch_of_one_namespace_reports_no_other(given: Given) -> None:
    async with watched(given) as heard:
        await given.gateway.create(WIDGETS, "default", {"metadata": {"name": given.unique}})
        await given.create(WIDGETS, "a")
        assert told(await heard.next(1)) == [("ADDED", "a")]
    await given.gateway.delete(WIDGETS, "default", given.unique)


@contract
async def test_unchanged_object_has_no_event(given: Given) -> None:
    await given.create(WIDGETS, "a", spec={"size": 1})
    async with watched(given) as heard:
        await given.gateway.merge_patch(WIDGETS, given.namespace, "a", {"spec": {"size": 1}})
        await given.gateway.merge_patch(WIDGETS, given.namespace, "a", {"spec": {"size": 2}})
        events = await heard.next(1)
        await given.create(WIDGETS, "b")
        assert told(await heard.next(1)) == [("ADDED", "b")]
    assert events[0].object["spec"] == {"size": 2}


@contract
async def test_status_change_is_reported_by_every_watch_of_the_kind(given: Given) -> None:
    await given.create(NODES, given.unique)
    async with watched(given, NODES, field_selector=f"metadata.name={given.unique}") as heard:
        condition = {"type": "Test", "status": "True", "reason": "Test", "message": ""}
        body = {"status": {"conditions": [condition]}}
        await given.gateway.merge_patch(NODES, None, given.unique, body, "status")
        events = await heard.next(1)
        while not any(c["type"] == "Test" for c in events[-1].object["status"].get("conditions", [])):
            # The real server's node controller has something to say about a new node too.
            events += await heard.next(1)
    assert {event.type for event in events} == {"MODIFIED"}


@contract
async def test_unicode_line_separator_does_not_split_an_event(given: Given) -> None:
    async with watched(given, CONFIG_MAPS, field_selector="metadata.name=a") as heard:
        await given.create(CONFIG_MAPS, "a", data={"k": "x\x85y\u2028z\nw"})
        assert [event.object["data"] for event in await heard.next(1)] == [{"k": "x\x85y\u2028z\nw"}]


@pytest.mark.quick(0)
@contract
async def test_watch_ends_normally_after_its_timeout(given: Given) -> None:
    version = (await given.gateway.list(WIDGETS, given.namespace)).resource_version
    begun = time.monotonic()
    assert await collected(given, 1, version) == []
    assert time.monotonic() - begun >= 0.9


@pytest.mark.quick(0)
@contract
async def test_bookmarks_report_the_current_version(given: Given) -> None:
    events, number = list[WatchEvent](), 0
    # A bookmark comes two seconds before the end of a stream.
    # If a busy server stores the object later, try again.
    while [event.type for event in events[:2]] != ["ADDED", "BOOKMARK"]:
        version = (await given.gateway.list(WIDGETS, given.namespace)).resource_version
        query = {"watch": "true", "timeoutSeconds": "4", "resourceVersion": version}
        opened = asyncio.Event()
        stream = asyncio.create_task(collected(given, 4, version, opened.set))
        without = asyncio.create_task(given.http.get(given.path(WIDGETS), params=query))
        # Of what happened before a stream began there are no bookmarks.
        await opened.wait()
        made = await given.create(WIDGETS, f"w-{number}")
        events, number = await stream, number + 1
    assert {event.type for event in events[2:]} <= {"BOOKMARK"}
    assert all(int(e.resource_version) >= int(made["metadata"]["resourceVersion"]) for e in events)
    assert (events[1].object["kind"], events[1].object["apiVersion"]) == ("Widget", WIDGETS.api_version)
    assert "BOOKMARK" not in (await without).text


@contract
async def test_too_old_version_is_an_error_inside_the_watch(given: Given) -> None:
    (event,) = await given.first_events(WIDGETS, 1, resourceVersion="1")
    assert event["type"] == "ERROR"
    assert (event["object"]["kind"], event["object"]["code"], event["object"]["reason"]) == (
        "Status",
        410,
        "Expired",
    )
    assert event["object"]["message"].startswith("too old resource version: 1 (")
    with pytest.raises(Gone):
        await collected(given, SECONDS, "1")


@contract
async def test_invalid_version_is_refused(given: Given) -> None:
    status = await given.refused("GET", given.path(WIDGETS), watch="true", resourceVersion="junk")
    assert status["code"] == 500
    assert status["message"] == (
        'resourceVersion: Invalid value: "junk": strconv.ParseUint: parsing "junk": invalid syntax'
    )


@contract
async def test_malformed_selector_is_refused_before_the_watch(given: Given) -> None:
    stream = given.gateway.watch(WIDGETS, given.namespace, "k=(", resource_version="0", timeout_seconds=5)
    with pytest.raises(Invalid):
        async for _ in stream:
            pass


@contract
async def test_watch_begins_without_an_event(given: Given) -> None:
    query = {"watch": "true", "timeoutSeconds": str(SECONDS), "resourceVersion": "0"}
    async with given.http.stream("GET", given.path(WIDGETS), params=query, timeout=SECONDS / 2) as answer:
        assert answer.status_code == 200
        assert answer.headers["Content-Type"] == "application/json"
        assert answer.headers["Transfer-Encoding"] == "chunked"
