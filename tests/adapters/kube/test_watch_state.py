"""The cache of a reflector: lists, events and our own writes in any order."""

from typing import Any

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, precondition, rule

from fivespot.adapters.kube.client.frames import WatchEvent
from fivespot.adapters.kube.runtime.watch_state import CacheChange, Key, Watching, whole
from tests.adapters.kube.watch_caches import listed
from tests.support.sizes import examples

A: Key = ("ns", "a")


def obj(version: int | str, name: str = "a", uid: str = "u1", **more: Any) -> dict[str, Any]:
    return {
        "metadata": {"namespace": "ns", "name": name, "uid": uid, "resourceVersion": str(version)},
        **more,
    }


def test_list_replaces_the_cache_and_returns_the_changes() -> None:
    watching = listed(obj(1, "a"), obj(2, "b"), obj(3, "c"))
    changes = watching.apply_list([obj(2, "b"), obj(12, "c"), obj(13, "d")], "20")
    assert {(c.key[1], c.old is None, c.new is None) for c in changes} == {
        ("a", False, True),
        ("c", False, False),
        ("d", True, False),
    }
    assert sorted(name for _, name in watching.objects) == ["b", "c", "d"]
    assert watching.version == "20"


def test_events_and_bookmarks_advance_the_version() -> None:
    watching = listed()
    assert watching.apply_event(WatchEvent("ADDED", obj(11))) == CacheChange(A, None, obj(11))
    assert watching.apply_event(WatchEvent("MODIFIED", obj(12))) == CacheChange(A, obj(11), obj(12))
    assert watching.apply_event(WatchEvent("BOOKMARK", {"metadata": {"resourceVersion": "17"}})) is None
    assert watching.version == "17"
    assert watching.apply_event(WatchEvent("DELETED", obj(18))) == CacheChange(A, obj(12), None)
    assert (watching.version, watching.objects) == ("18", {})


@pytest.mark.parametrize("type_", ["ERROR", "SOMETHING", "BOOKMARK"])
def test_unknown_event_type_is_ignored(type_: str) -> None:
    watching = listed()
    assert watching.apply_event(WatchEvent(type_, obj(11))) is None
    assert watching.objects == {}


@pytest.mark.parametrize("body", [{}, {"metadata": None}, {"metadata": {}}, {"metadata": {"name": 7}}])
def test_object_without_a_name_is_ignored(body: dict[str, Any]) -> None:
    watching = Watching(whole)
    assert watching.apply_list([body], "1") == []
    assert watching.apply_event(WatchEvent("ADDED", body)) is None
    assert watching.apply_own_write(body) is None
    assert (watching.objects, watching.version) == ({}, "1")


def test_expired_version_keeps_the_cache_until_the_next_list() -> None:
    watching = listed(obj(1))
    watching.drop_expired_version()
    assert watching.version is None
    assert watching.objects == {A: obj(1)}


def test_unserved_kind_empties_the_cache_without_deletions() -> None:
    watching = listed(obj(1))
    assert watching.mark_unserved()
    assert not watching.mark_unserved()
    assert (watching.objects, watching.version, watching.served) == ({}, None, False)
    assert watching.apply_list([obj(30)], "30") == [CacheChange(A, None, obj(30))]
    assert watching.served


def test_own_write_is_cached_at_once_and_its_event_ignored() -> None:
    watching = listed(obj(1))
    assert watching.apply_own_write(obj(11)) == CacheChange(A, obj(1), obj(11))
    assert watching.apply_event(WatchEvent("MODIFIED", obj(11))) is None
    assert watching.apply_event(WatchEvent("MODIFIED", obj(12))) == CacheChange(A, obj(11), obj(12))


def test_older_events_of_a_written_object_are_ignored() -> None:
    watching = listed(obj(1))
    watching.apply_own_write(obj(15))
    assert watching.apply_event(WatchEvent("MODIFIED", obj(11))) is None
    assert watching.version == "11"
    assert watching.apply_list([obj(12)], "13") == []
    assert watching.objects == {A: obj(15)}


def test_written_object_survives_an_older_list() -> None:
    watching = listed()
    watching.apply_own_write(obj(15))
    assert watching.apply_list([], "14") == []
    assert watching.objects == {A: obj(15)}
    assert watching.apply_list([], "16") == [CacheChange(A, obj(15), None)]


def test_response_older_than_the_watch_is_dropped() -> None:
    watching = listed(obj(1))
    watching.apply_event(WatchEvent("MODIFIED", obj(20)))
    assert watching.apply_own_write(obj(15)) is None
    watching.apply_event(WatchEvent("DELETED", obj(21)))
    assert watching.apply_own_write(obj(15)) is None
    assert watching.objects == {}


def test_deletion_of_an_earlier_object_keeps_its_successor() -> None:
    watching = listed(obj(1))
    watching.apply_own_write(obj(15, uid="u2"))
    assert watching.apply_event(WatchEvent("DELETED", obj(14, uid="u1"))) is None
    assert watching.objects == {A: obj(15, uid="u2")}


def test_older_events_do_not_restore_a_deleted_object() -> None:
    watching = listed(obj(1))
    assert watching.remove_gone(A, "u1") == CacheChange(A, obj(1), None)
    assert watching.apply_event(WatchEvent("MODIFIED", obj(11))) is None
    assert watching.apply_own_write(obj(11)) is None
    assert watching.apply_list([obj(11)], "12") == []
    assert watching.apply_event(WatchEvent("DELETED", obj(13))) is None
    assert watching.objects == {}


def test_successor_of_a_deleted_object_is_cached() -> None:
    watching = listed(obj(1))
    watching.remove_gone(A, None)
    assert watching.apply_event(WatchEvent("ADDED", obj(12, uid="u2"))) == CacheChange(
        A, None, obj(12, uid="u2")
    )


def test_forgetting_another_uid_changes_nothing() -> None:
    watching = listed(obj(1))
    assert watching.remove_gone(A, "u2") is None
    assert watching.remove_gone(("ns", "b"), None) is None
    assert watching.objects == {A: obj(1)}


def test_last_event_counts_if_versions_are_not_numbers() -> None:
    watching = listed(obj("x"), version="x")
    assert watching.apply_own_write(obj("b")) == CacheChange(A, obj("x"), obj("b"))
    assert watching.apply_event(WatchEvent("MODIFIED", obj("a"))) == CacheChange(A, obj("b"), obj("a"))


NAMES = st.sampled_from("ab")


class ServerAndCache(RuleBasedStateMachine):
    """A server with one history. It answers our writes at once or late. The watch lags and is cut anywhere.

    In any order, the changes add up to the cache, and the cache finally equals the server's state.
    """

    def __init__(self) -> None:
        super().__init__()
        self.server: dict[str, dict[str, Any]] = {}
        self.history: list[WatchEvent] = []
        self.read = 0
        self.late: list[dict[str, Any]] = []
        self.watching = Watching(whole)
        self.mirror: dict[Key, dict[str, Any]] = {}
        self.revision = 100

    def write(self, type_: str, name: str, uid: str) -> dict[str, Any]:
        self.revision += 1
        item = obj(self.revision, name, uid)
        self.history.append(WatchEvent(type_, item))
        if type_ == "DELETED":
            del self.server[name]
        else:
            self.server[name] = item
        return item

    def told(self, *changes: CacheChange | None) -> None:
        for change in filter(None, changes):
            assert self.mirror.get(change.key) == change.old
            self.mirror.pop(change.key, None)
            if change.new is not None:
                self.mirror[change.key] = change.new

    def uid(self, name: str) -> str:
        uid: str = self.server[name]["metadata"]["uid"]
        return uid

    @initialize()
    def list_first(self) -> None:
        self.list_again()

    @rule()
    def list_again(self) -> None:
        self.read = len(self.history)
        self.told(*self.watching.apply_list(list(self.server.values()), str(self.revision)))

    @rule(name=NAMES, ours=st.booleans())
    def create(self, name: str, ours: bool) -> None:
        if name not in self.server:
            item = self.write("ADDED", name, f"u{self.revision}")
            if ours:
                self.told(self.watching.apply_own_write(item))

    @rule(name=NAMES, ours=st.booleans())
    def update(self, name: str, ours: bool) -> None:
        if name in self.server:
            item = self.write("MODIFIED", name, self.uid(name))
            if ours:
                self.late.append(item)

    @rule(name=NAMES, ours=st.booleans())
    def delete(self, name: str, ours: bool) -> None:
        if name in self.server:
            uid = self.uid(name)
            self.write("DELETED", name, uid)
            if ours:
                self.told(self.watching.remove_gone(("ns", name), uid))

    @precondition(lambda self: self.late)
    @rule()
    def a_late_answer_arrives(self) -> None:
        self.told(self.watching.apply_own_write(self.late.pop(0)))

    @precondition(lambda self: self.read < len(self.history))
    @rule()
    def an_event_arrives(self) -> None:
        self.told(self.watching.apply_event(self.history[self.read]))
        self.read += 1

    @invariant()
    def changes_add_up(self) -> None:
        assert self.mirror == self.watching.objects

    def teardown(self) -> None:
        while self.read < len(self.history):
            self.an_event_arrives()
        assert self.watching.objects == {("ns", name): item for name, item in self.server.items()}


TestServerAndCache = ServerAndCache.TestCase
TestServerAndCache.settings = settings(examples(100), stateful_step_count=40)
