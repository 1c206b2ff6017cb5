"""Messages of the process connector. pyroute2 is the oracle."""

import struct

from hypothesis import given, seed
from hypothesis import strategies as st

from fivespot.adapters.node import pyroute2_connector
from fivespot.core.agent.matching.proc_events import (
    Ack,
    Event,
    Exec,
    Renamed,
    ThreadStarted,
    decode,
    subscription,
)

FORK, EXEC, UID, COMM, EXIT = 0x1, 0x2, 0x4, 0x200, 0x80000000
NUMBERS = st.integers(0, 2**32 - 1)


def message(kind: int, data: bytes, number: int = 0) -> bytes:
    """A datagram as the kernel sends it: 76 bytes, whatever the event is."""
    event = struct.pack("=IIQ", kind, 0, 1) + data.ljust(24, b"\0")
    connector = struct.pack("=IIIIHH", 1, 1, 0, number, len(event), 0) + event
    return struct.pack("=IHHII", 16 + len(connector), 3, 0, 0, 0) + connector


@given(st.sampled_from([FORK, EXEC, UID, EXIT]), NUMBERS, NUMBERS)
def test_event_is_read_as_pyroute2_reads_it(kind: int, thread: int, process: int) -> None:
    data = message(kind, struct.pack("=II", thread, process))
    assert decode(data) == pyroute2_connector.decode(data) == (Exec(process) if kind == EXEC else None)


@given(NUMBERS, st.text(st.characters(codec="utf-8", exclude_characters="\0"), max_size=3))
def test_name_is_read_as_pyroute2_reads_it(thread: int, name: str) -> None:
    data = message(COMM, struct.pack("=II", thread, 1) + name.encode())
    assert decode(data) == pyroute2_connector.decode(data) == Renamed(thread, name.encode())


def test_fork_is_an_event_only_for_a_further_thread() -> None:
    for thread, event in ((8, ThreadStarted(pid=7, thread_id=8)), (7, None)):
        data = message(FORK, struct.pack("=IIII", 1, 1, thread, 7))
        assert decode(data) == pyroute2_connector.decode(data) == event


def test_name_that_is_not_utf_8_is_read() -> None:
    data = message(COMM, struct.pack("=II", 5, 5) + b"\xff\xfe")
    assert decode(data) == Renamed(5, b"\xff\xfe")
    assert pyroute2_connector.decode(data) is None


def test_answer_has_its_number_and_errno() -> None:
    assert decode(message(0, struct.pack("=I", 1), number=8)) == Ack(8, 1)


FRAMES = st.builds(
    message, st.sampled_from([0, FORK, EXEC, COMM, EXIT]) | NUMBERS, st.binary(max_size=40), NUMBERS
)


@seed(1)
@given(FRAMES | st.binary(max_size=100), st.integers(0, 100), st.integers(0, 100), st.binary(max_size=4))
def test_damaged_frame_is_an_event_or_nothing(frame: bytes, length: int, at: int, noise: bytes) -> None:
    data = (frame[:at] + noise + frame[at + len(noise) :])[: 100 - length]
    for decoder in (decode, pyroute2_connector.decode):
        assert isinstance(decoder(data), Event | None)


def test_subscription_has_the_form_that_pyroute2_sends() -> None:
    from pyroute2.netlink.connector.cn_proc import proc_event_control

    for listen in (True, False):
        control = proc_event_control(subscription(7, listen=listen))
        control.decode()
        assert (control["header"]["length"], control["idx"], control["val"], control["len"]) == (40, 1, 1, 4)
        assert (control["ack"], control["action"]) == (7, 1 if listen else 2)
