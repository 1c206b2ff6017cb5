"""Messages of the kernel's process connector: bytes to events. See linux/cn_proc.h and linux/connector.h.

Each datagram has one message: a netlink header, a connector header, and a process event in native byte order.
"""

import struct

import attrs

_NETLINK = struct.Struct("=IHHII")
"""nlmsghdr: length, type, flags, sequence, port."""
_CONNECTOR = struct.Struct("=IIIIHH")
"""cn_msg: group, value, sequence, ack, length of what follows, flags."""
_ACK_AT = _NETLINK.size + 12
_EVENT_AT = _NETLINK.size + _CONNECTOR.size
_UINT32 = struct.Struct("=I")
_FORK_DATA = struct.Struct("=8xII")
"""The ids of the new thread and of its process, after those of the parent."""
_DATA_AT = _EVENT_AT + 16
"""Kind, processor and time (8 bytes) come before the data."""
_COMM_BYTES = 16
_SHORTEST = _DATA_AT + 8

GROUP = 1
"""CN_IDX_PROC: the multicast group of process events."""
_VALUE = 1
_NLMSG_DONE = 3
_LISTEN = 1
_IGNORE = 2
_ACK = 0
_FORK = 0x1
_EXEC = 0x2
_COMM = 0x200


@attrs.frozen
class Ack:
    """The kernel's response to a subscription: the subscription's number plus 1, and an errno or 0."""

    number: int
    error: int


@attrs.frozen
class Exec:
    """A process has become another program."""

    pid: int


@attrs.frozen
class Renamed:
    """A thread has changed its name."""

    pid: int
    comm: bytes


@attrs.frozen
class ThreadStarted:
    """The process `pid` has started a further thread."""

    pid: int
    thread_id: int


Event = Ack | Exec | Renamed | ThreadStarted


def decode(message: bytes) -> Event | None:
    """Parse a datagram. Return None for an event that the agent does not use, or if it is too short."""
    if len(message) < _SHORTEST:
        return None
    (kind,) = _UINT32.unpack_from(message, _EVENT_AT)
    if kind == _EXEC:
        # The data has two ids of 4 bytes: first the thread that called exec, then its process.
        (pid,) = _UINT32.unpack_from(message, _DATA_AT + 4)
        return Exec(pid)
    if kind == _COMM:
        # The data has the ids of the thread and of its process, 4 bytes each, and then the new name.
        (thread_id,) = _UINT32.unpack_from(message, _DATA_AT)
        padded_name = message[_DATA_AT + 8 : _DATA_AT + 8 + _COMM_BYTES]
        return Renamed(thread_id, padded_name.partition(b"\0")[0])
    if kind == _FORK and len(message) >= _DATA_AT + _FORK_DATA.size:
        thread_id, pid = _FORK_DATA.unpack_from(message, _DATA_AT)
        return ThreadStarted(pid, thread_id) if thread_id != pid else None
    if kind == _ACK:
        (number,) = _UINT32.unpack_from(message, _ACK_AT)
        (error,) = _UINT32.unpack_from(message, _DATA_AT)
        return Ack(number, error)
    return None


def subscription(number: int, *, listen: bool) -> bytes:
    """Return the netlink message that subscribes to the kernel's process events, or ends the subscription.

    `number` identifies the message in its `Ack`.

    The message sets no filter for the kinds of events, although the agent uses only a few kinds. The other
    events wake the agent earlier. With only exec events, it would miss short-lived programs.
    """
    action = _UINT32.pack(_LISTEN if listen else _IGNORE)
    length = _NETLINK.size + _CONNECTOR.size + len(action)
    return (
        _NETLINK.pack(length, _NLMSG_DONE, 0, 0, 0)
        + _CONNECTOR.pack(GROUP, _VALUE, 0, number, len(action), 0)
        + action
    )


class EventsLost(Exception):  # noqa: N818 - it states what happened
    """The kernel has dropped events, because the reader was too slow. Every process has to be read again."""
