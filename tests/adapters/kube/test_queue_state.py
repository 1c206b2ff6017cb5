"""The queue of keys, rule by rule; `models/test_queue_model.py` compares it with a reference."""

from random import Random

import pytest
from hypothesis import strategies as st

from fivespot.adapters.kube.client.backoff import Backoff
from fivespot.adapters.kube.runtime.queue_state import FAIR, Queue
from fivespot.core.reconcile.urgency import Urgency

KEYS = st.sampled_from("abcd")
FLAT = Backoff(first=1.0, most=8.0)


def drained(queue: Queue[str], now: float = 0.0) -> list[str]:
    taken = []
    while (key := queue.take(now)) is not None:
        taken.append(key)
    return taken


def test_keys_are_taken_in_the_order_of_their_first_addition() -> None:
    queue: Queue[str] = Queue()
    for key in "cabcab":
        queue.add(key)
    assert drained(queue) == ["c", "a", "b"]


def test_urgent_key_overtakes_the_others() -> None:
    queue: Queue[str] = Queue()
    for key in "abc":
        queue.add(key, Urgency.ROUTINE)
    queue.add("x")
    queue.add("c", Urgency.NOW)
    assert drained(queue) == ["c", "x", "a", "b"]


def test_key_never_becomes_less_urgent() -> None:
    queue: Queue[str] = Queue()
    queue.add("a")
    queue.add("a", Urgency.ROUTINE)
    queue.add("b")
    assert drained(queue) == ["a", "b"]


def test_routine_key_runs_while_urgent_keys_keep_coming() -> None:
    queue: Queue[str] = Queue()
    queue.add("routine", Urgency.ROUTINE)
    taken = []
    for number in range(FAIR):
        queue.add(f"urgent-{number}", Urgency.NOW)
        queue.add(f"more-{number}", Urgency.NOW)
        taken.append(queue.take(0))
    assert taken[-1] == "routine"


def test_dirty_key_goes_on_unless_a_more_urgent_key_waits() -> None:
    queue: Queue[str] = Queue()
    queue.add("a")
    queue.take(0)
    assert not queue.claim_rerun("a")
    queue.add("a")
    queue.add("b")
    assert queue.claim_rerun("a")
    queue.add("a")
    queue.add("c", Urgency.NOW)
    assert not queue.claim_rerun("a")
    queue.done("a")
    assert drained(queue) == ["c", "b", "a"]


def test_worker_for_urgent_keys_leaves_the_rest_of_the_work() -> None:
    queue: Queue[str] = Queue()
    queue.add("a", Urgency.NOW)
    queue.take(0, min_urgency=Urgency.NOW)
    queue.add("a", Urgency.REMOVAL)
    assert not queue.claim_rerun("a", Urgency.NOW)
    assert queue.claim_rerun("a")


def test_lowered_key_waits_for_more_urgent_keys() -> None:
    queue: Queue[str] = Queue()
    queue.add("a", Urgency.NOW)
    queue.take(0)
    queue.add("a", Urgency.NOW)
    queue.add("b", Urgency.NOW)
    queue.lower_urgency("a", Urgency.REMOVAL)
    assert not queue.claim_rerun("a")
    queue.done("a")
    assert drained(queue) == ["b", "a"]


def test_key_changed_during_work_runs_once_more() -> None:
    queue: Queue[str] = Queue()
    queue.add("a")
    assert queue.take(0) == "a"
    for _ in range(5):
        queue.add("a")
    assert queue.take(0) is None
    queue.done("a")
    assert queue.take(0) == "a"
    queue.done("a")
    assert queue.take(0) is None


@pytest.mark.parametrize("times", [(3.0, 7.0), (7.0, 3.0)])
def test_earliest_appointment_counts(times: tuple[float, float]) -> None:
    queue: Queue[str] = Queue()
    for when in times:
        queue.add_at("a", when)
    assert queue.next_due() == 3.0
    assert queue.take(2.9) is None
    assert queue.take(3.0) == "a"
    queue.done("a")
    assert queue.take(100.0) is None


def test_taking_a_key_cancels_its_appointment() -> None:
    queue: Queue[str] = Queue()
    queue.add_at("a", 5.0)
    queue.add("a")
    assert queue.take(0.0) == "a"
    assert queue.next_due() is None


def test_appointment_made_during_work_is_kept() -> None:
    queue: Queue[str] = Queue()
    queue.add("a")
    queue.take(0.0)
    queue.add_at("a", 1.0)
    queue.done("a")
    assert (queue.take(0.5), queue.take(1.0)) == (None, "a")


def test_failures_double_the_delay_until_a_success() -> None:
    queue: Queue[str] = Queue()
    delays = [queue.retry("a", 0.0, Random(1)) for _ in range(2000)]
    assert 0.25 <= delays[0] <= 0.5
    assert 0.5 <= delays[1] <= 1.0
    assert all(150.0 <= delay <= 300.0 for delay in delays[12:])
    queue.forget("a")
    assert queue.retry("a", 0.0, Random(1)) <= 0.5


def test_done_without_take_is_refused() -> None:
    queue: Queue[str] = Queue()
    with pytest.raises(ValueError, match="not being processed"):
        queue.done("a")


def test_timer_heap_does_not_grow_with_reconciles() -> None:
    """The earlier appointment of another key keeps cancelled entries from reaching the top of the heap."""
    queue: Queue[str] = Queue()
    queue.add_at("early", 10.0)
    for _ in range(1000):
        queue.add("busy")
        assert queue.take(0.0) == "busy"
        queue.add_at("busy", 20.0)
        queue.done("busy")
    assert len(queue._due._heap) <= 4
    assert drained(queue, 20.0) == ["early", "busy"]
