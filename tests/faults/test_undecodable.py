"""Malformed objects among valid ones: each becomes Unknown and is logged. The others are not affected."""

import logging
from collections.abc import Iterable
from copy import deepcopy
from typing import Any

import pytest

from fivespot.core.decision.knowledge import Present, Unknown
from tests.support.site.scenario import WATCHED, Following, Watched, everywhere, following, run

ANYTHING: tuple[Any, ...] = (
    7,
    -1,
    2**70,
    1e308,
    True,
    "",
    "text",
    "9999-12-31T23:59:59-23:59",
    "0001-01-01T00:00:00+23:59",
    [],
    [7],
    [[]],
    [{}],
    [None],
    {},
    {"a": 7},
    {"a": {"b": [{}]}},
    None,
)
KEPT = ("name", "namespace", "resourceVersion")
"""Fields that identify an object. Every server sends them, so the tests keep them valid."""


def fields(item: Any, path: tuple[Any, ...] = ()) -> Iterable[tuple[Any, ...]]:
    """Yield the paths of all fields and list items in an object."""
    entries = item.items() if isinstance(item, dict) else enumerate(item) if isinstance(item, list) else ()
    for name, value in entries:
        here = (*path, name)
        if not (len(here) == 2 and here[0] == "metadata" and name in KEPT):
            yield here
            yield from fields(value, here)


def with_value(item: Any, path: tuple[Any, ...], value: Any) -> Any:
    made = deepcopy(item)
    inner = made
    for step in path[:-1]:
        inner = inner[step]
    inner[path[-1]] = value
    return made


FULL: dict[str, Any] = {
    "metadata": {
        "labels": {"a": "b"},
        "annotations": {"a": "b"},
        "finalizers": ["a/b"],
        "generation": 1,
        "creationTimestamp": "2026-03-02T12:00:00Z",
        "deletionTimestamp": "2026-03-02T12:00:00Z",
        "ownerReferences": [{"apiVersion": "v1", "kind": "K", "name": "n", "uid": "u", "controller": True}],
        "uid": "u",
    },
    "apiVersion": "v1",
    "kind": "K",
    "spec": {
        "providerID": "x://one",
        "unschedulable": True,
        "taints": [{"key": "k", "value": "v", "effect": "NoSchedule", "timeAdded": "2026-03-02T12:00:00Z"}],
        "paused": True,
        "bootstrap": {"configRef": {"apiGroup": "g", "kind": "K", "name": "n"}},
        "infrastructureRef": {"apiGroup": "g", "kind": "K", "name": "n"},
        "terminationGracePeriodSeconds": 30,
        "killIfCommands": ["game"],
        "reclaim": {"rejoinAfter": "5m"},
        "kubeconfigSecretRef": {"name": "n", "key": "value"},
        "gracefulShutdownTimeout": "5m",
    },
    "status": {
        "active": True,
        "observedGeneration": 1,
        "phase": "Running",
        "conditions": [{"type": "Ready", "status": "True"}],
        "nodeInfo": {"systemUUID": "u"},
        "nodeRef": {"name": "n"},
        "volumesAttached": [{"name": "n", "devicePath": ""}],
        "deprecated": {"v1beta1": {"failureReason": "f"}},
        "nextTransition": "2026-03-02T12:00:00Z",
    },
    "data": {"value": "eA=="},
}


def merged(one: Any, other: Any) -> Any:
    if not (isinstance(one, dict) and isinstance(other, dict)):
        return one
    return {key: merged(one[key], other.get(key)) if key in one else other[key] for key in {**other, **one}}


@pytest.mark.quick(0)
@pytest.mark.parametrize("watched", WATCHED, ids=str)
def test_any_value_of_a_field_is_read_or_reported(watched: Watched, caplog: pytest.LogCaptureFixture) -> None:
    """An exception here would end the list of the whole kind, again after each retry."""
    caplog.set_level(logging.CRITICAL)
    body = watched.body("one")
    version = {"apiVersion": watched.api_version, "kind": watched.stream.kind}
    meta = {"name": "one", "namespace": "ns", "resourceVersion": "1", "uid": "u", "generation": 1}
    good = merged({**body, **version, "metadata": {**body["metadata"], **meta}}, FULL)
    problems = []
    for path in fields(good):
        for value in ANYTHING:
            item = with_value(good, path, value)
            if not isinstance(item["metadata"], dict):
                continue  # it has no name, so the reflector skips it
            item["metadata"].setdefault("name", "one")
            try:
                kept = watched.stream.read(item, None)
                watched.stream.read(good, kept)
                if not isinstance(kept, Unknown):
                    list(watched.stream.index_keys(kept))
            except Exception as error:  # noqa: BLE001 - no exception is allowed
                problems.append(f"{'.'.join(map(str, path))} = {value!r}: {error!r}")
    assert not problems, "\n".join(problems[:20])


def test_object_with_invalid_metadata_affects_no_other(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async def check(here: Following) -> None:
        *_, last = here.watched.names
        spoil(here, last, {"metadata": {"labels": {"5spot.finos.org/scheduled-machine": last, "a": 7}}})
        await here.until_current()
        for changed in ("once", "again"):
            here.put(here.one, changed=changed)
        await here.until_current()
        assert here.count("list") == 1
        assert here.reflector.restart_reasons.total() == 0

    everywhere(check)
    unread = [record for record in caplog.records if "cannot be read and is left alone" in record.message]
    assert all(record.levelno == logging.ERROR for record in unread)


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("kind", "wrong"),
    [
        ("ScheduledMachine", {"status": {"reclaim": 7}}),
        (
            "ScheduledMachine",
            {"status": {"lastTransition": "9999-12-31T23:59:59-23:59"}, "metadata": {"labels": 7}},
        ),
        ("Cluster", {"metadata": {"finalizers": [{}]}}),
        ("Machine", {"metadata": {"ownerReferences": ["x"]}}),
        ("Machine", {"metadata": {"deletionTimestamp": "9999-12-31T23:59:59-23:59"}}),
        ("K0sWorkerConfig", {"metadata": {"annotations": [7]}}),
        ("RemoteMachine", {"metadata": {"generation": "one"}}),
        ("Node", {"metadata": {"annotations": {"a": 7}}}),
    ],
)
def test_unreadable_object_is_unknown_until_it_is_corrected(
    kind: str, wrong: dict[str, Any], caplog: pytest.LogCaptureFixture
) -> None:
    async def scenario() -> None:
        watched = next(found for found in WATCHED if found.stream.kind == kind)
        async with following(watched) as here:
            first, last = watched.names
            spoil(here, last, wrong)
            await here.until_current()
            assert isinstance(view(here, last), Unknown)
            assert isinstance(view(here, first), Present)
            here.put(first, changed="while the other one is wrong")
            await here.until_current()
            said = [record for record in caplog.records if "is left alone" in record.message]
            assert [record.levelname for record in said] == ["ERROR"]
            assert last in said[0].message
            here.server.world.store.remove(watched.label, watched.key(last))
            here.put(last)
            await here.until_current()
            assert isinstance(view(here, last), Present)
            assert here.count("list") == 1

    run(scenario())


@pytest.mark.quick(0)
def test_list_with_an_unreadable_object_is_read() -> None:
    async def check(here: Following) -> None:
        *_, last = here.watched.names
        spoil(here, last, {"metadata": {"annotations": {"a": 7}}})
        await here.until_current()
        here.watches.want("me", ())
        here.told.clear()
        here.watches.want("me", [here.stream])
        await here.until_watched()
        assert here.count("list") == 2

    everywhere(check)


def spoil(here: Following, name: str, wrong: dict[str, Any]) -> None:
    """Make an object invalid in a way that no API server would accept."""
    kind, key = here.watched.label, here.watched.key(name)
    found = here.server.world.store.get(kind, key)
    assert found is not None
    here.server.world.store.put(kind, key, merged(wrong, found))


def view(here: Following, name: str) -> Any:
    found = here.reflector.get(*here.watched.key(name))
    assert found is not None
    return found.view
