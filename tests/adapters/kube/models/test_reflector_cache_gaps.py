"""Orders of events in which the cache could show a deleted object."""

from typing import Any

from fivespot.adapters.kube.client.frames import WatchEvent
from fivespot.adapters.kube.runtime.watch_state import Key
from tests.adapters.kube.watch_caches import listed

A: Key = ("ns", "a")


def obj(version: int, uid: str = "u1") -> dict[str, Any]:
    return {"metadata": {"namespace": "ns", "name": "a", "uid": uid, "resourceVersion": str(version)}}


def test_late_response_after_an_expiry_adds_nothing() -> None:
    watching = listed(obj(1))
    watching.apply_event(WatchEvent("DELETED", obj(12)))
    watching.drop_expired_version()
    assert watching.apply_own_write(obj(11)) is None
    assert watching.objects == {}


def test_late_response_for_an_unserved_kind_adds_nothing() -> None:
    watching = listed(obj(1))
    watching.mark_unserved()
    assert watching.apply_own_write(obj(11)) is None
    assert watching.objects == {}


def test_older_list_does_not_restore_a_deleted_object() -> None:
    """While a list is read, we create an object, delete it, and learn that it is gone."""
    watching = listed()
    watching.drop_expired_version()
    watching.apply_own_write(obj(11))
    watching.remove_gone(A, "u1")
    watching.apply_list([], "10")
    assert watching.apply_event(WatchEvent("ADDED", obj(11))) is None
    assert watching.objects == {}
    assert watching.apply_event(WatchEvent("DELETED", obj(12))) is None


def test_older_list_does_not_restore_an_earlier_object() -> None:
    watching = listed(obj(1, "u1"))
    watching.drop_expired_version()
    watching.apply_own_write(obj(12, "u2"))
    watching.remove_gone(A, "u2")
    assert watching.apply_list([obj(1, "u1")], "10") == []
    assert watching.objects == {}


def test_older_events_do_not_restore_a_deleted_object() -> None:
    """Others change and delete an object. We create and delete the next one. The watch reports it later."""
    watching = listed(obj(1, "u1"))
    watching.apply_own_write(obj(13, "u2"))
    watching.remove_gone(A, "u2")
    for type_, item in (("MODIFIED", obj(11, "u1")), ("DELETED", obj(12, "u1")), ("ADDED", obj(13, "u2"))):
        assert watching.apply_event(WatchEvent(type_, item)) is None
        assert watching.objects == {}
    assert watching.apply_event(WatchEvent("DELETED", obj(14, "u2"))) is None
