"""Events of the kernel's process connector, from a netlink socket."""

import contextlib
import errno
import os
import select
import socket
import time
from collections.abc import Callable
from threading import Thread
from typing import Final, TypeVar

from fivespot.adapters.node.errors import DetectorUnavailable
from fivespot.core.agent.matching.proc_events import (
    GROUP,
    Ack,
    Event,
    EventsLost,
    Exec,
    Renamed,
    ThreadStarted,
    decode,
    subscription,
)
from fivespot.core.agent.matching.starts import Starts

_Socket = TypeVar("_Socket", bound=socket.socket)

_NETLINK_CONNECTOR: Final = 11
_SO_RCVBUFFORCE: Final = 33
_BUFFER: Final = 8 * 1024 * 1024
_MAX_MESSAGE_BYTES: Final = 4096
_SELF_TEST_SECONDS: Final = 0.2
"""Seconds until the kernel must have answered."""


class ProcConnector:
    """The process connector, subscribed and tested.

    Args:
        connection: a bound, non-blocking netlink socket. It is closed if the connector does not work.
        own_pid: the pid of this process in the proc file system that the agent reads.
        decoder: returns the event in a datagram.

    Raises:
        DetectorUnavailable: the kernel sends no events here, or their pids differ from those in proc.
    """

    announces = True

    def __init__(
        self, connection: socket.socket, own_pid: int, decoder: Callable[[bytes], Event | None] = decode
    ) -> None:
        self._socket = connection
        self._decode = decoder
        self._poll = select.poll()
        self._poll.register(connection.fileno(), select.POLLIN)
        self._starts = Starts()
        try:
            self._grow_buffer()
            self._subscribe()
            self._expect_own_event(own_pid)
        except BaseException:
            self.close()
            raise

    def wait(self, timeout: float) -> int | None:
        """Return the pid of the next process that starts a program; None after `timeout` seconds."""
        deadline = time.monotonic() + timeout
        while (event := self._next_event(deadline)) is not None:
            if isinstance(event, Exec | Renamed) and self._starts.is_start(event):
                return event.pid
        return None

    def close(self) -> None:
        """Stop the events, and close the socket."""
        # The send fails if the socket was never subscribed.
        with contextlib.closing(self._socket), contextlib.suppress(OSError):
            self._socket.send(subscription(number=0, listen=False))

    def _next_event(self, deadline: float) -> Event | None:
        """Return the next event; None if the buffer is empty until the deadline.

        Raise EventsLost if the socket's buffer has overflowed. The caller must then read all processes.
        """
        while True:
            try:
                event = self._decode(self._socket.recv(_MAX_MESSAGE_BYTES))
            except BlockingIOError:
                remaining = deadline - time.monotonic()
                if remaining <= 0:
                    return None
                self._poll.poll(remaining * 1000)
            except OSError as error:
                if error.errno != errno.ENOBUFS:
                    raise
                self._discard_buffer()
                raise EventsLost from None
            else:
                if event is not None:
                    return event

    def _discard_buffer(self) -> None:
        """Empty the socket's buffer after an overflow. Until then, the kernel reports no further overflow."""
        while True:
            try:
                self._socket.recv(_MAX_MESSAGE_BYTES)
            except BlockingIOError:
                return
            except OSError as error:
                if error.errno != errno.ENOBUFS:
                    raise

    def _grow_buffer(self) -> None:
        """Enlarge the socket's receive buffer, so that a burst of new processes loses no events."""
        try:
            self._socket.setsockopt(socket.SOL_SOCKET, _SO_RCVBUFFORCE, _BUFFER)
        except PermissionError:  # without CAP_NET_ADMIN, net.core.rmem_max is the limit
            self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _BUFFER)

    def _subscribe(self) -> None:
        """Ask the kernel for process events. Raise DetectorUnavailable unless it confirms that.

        The kernel's acknowledgement has the number of our request plus one.
        """
        number = os.getpid()
        try:
            self._socket.send(subscription(number, listen=True))
        except ConnectionRefusedError:
            raise DetectorUnavailable(
                "the process connector exists only in the network namespace of the host; in a pod, "
                "set hostNetwork: true"
            ) from None
        answer = self._await_event(lambda event: isinstance(event, Ack) and event.number == number + 1)
        if not isinstance(answer, Ack):
            raise DetectorUnavailable(
                "the kernel has not confirmed the subscription; that needs CONFIG_PROC_EVENTS, and the user "
                "namespace and the pid namespace of the host; in a pod, set hostPID: true"
            )
        if answer.error:
            raise DetectorUnavailable(
                f"the kernel refuses the subscription: {os.strerror(answer.error)}; run as root, "
                "or with CAP_NET_ADMIN"
            )

    def _expect_own_event(self, own_pid: int) -> None:
        """Raise DetectorUnavailable unless the kernel's events use the same pids as the proc that we read.

        A new thread causes an event on each kernel. A write to /proc/self/comm does so only from Linux 5.15.
        """
        thread = Thread(name="self-test")
        try:
            thread.start()
        except RuntimeError as error:
            raise DetectorUnavailable(f"the process connector cannot be tested: {error}") from None
        # The kernel confirms a subscription only in the host's pid namespace, so it has the same thread id.
        event = self._await_event(
            lambda it: isinstance(it, ThreadStarted) and it.thread_id == thread.native_id
        )
        if not isinstance(event, ThreadStarted):
            raise DetectorUnavailable(
                "the kernel confirms the subscription, but no event has arrived for a new thread of the agent"
            )
        if event.pid != own_pid:
            raise DetectorUnavailable(
                "the kernel's events have other pids than the proc file system that the agent reads; "
                "name the one of the host with --proc-root"
            )

    def _await_event(self, is_awaited: Callable[[Event], bool]) -> Event | None:
        """Skip events until one satisfies `is_awaited`, and return it; None if none comes in time.

        A scan of all processes follows the test of the socket, so skipped and lost events do not matter.
        """
        deadline = time.monotonic() + _SELF_TEST_SECONDS
        while True:
            with contextlib.suppress(EventsLost):
                event = self._next_event(deadline)
                if event is None or is_awaited(event):
                    return event


def open_netlink(own_pid: int) -> ProcConnector:
    """Open the kernel's process connector, or raise DetectorUnavailable."""
    connection = bound_socket(
        lambda: socket.socket(
            socket.AF_NETLINK, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK, _NETLINK_CONNECTOR
        ),
        lambda it: it.bind((0, GROUP)),  # 0: the kernel picks a port id. GROUP: the process events.
    )
    return ProcConnector(connection, own_pid)


def bound_socket(create: Callable[[], _Socket], bind: Callable[[_Socket], object]) -> _Socket:
    """Create and bind a socket for the process connector, or raise DetectorUnavailable."""
    try:
        connection = create()
    except OSError as error:
        raise DetectorUnavailable(
            f"the netlink socket cannot be opened: {error.strerror}; "
            "check CONFIG_CONNECTOR, and that the agent may use AF_NETLINK"
        ) from None
    try:
        bind(connection)
    except OSError as error:
        connection.close()
        # A security module, such as SELinux, refuses with EACCES.
        if error.errno == errno.EPERM:
            raise DetectorUnavailable(
                "the process connector needs CAP_NET_ADMIN; run as root, or add the capability"
            ) from None
        raise DetectorUnavailable(f"the netlink socket cannot be bound: {error.strerror}") from None
    return connection
