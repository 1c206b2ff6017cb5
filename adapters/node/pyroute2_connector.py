"""The process connector through pyroute2: its socket, and its decoder."""

from typing import Final

from pyroute2.netlink.connector.cn_proc import (  # type: ignore[import-untyped]
    PROC_EVENT_COMM,
    PROC_EVENT_EXEC,
    PROC_EVENT_FORK,
    PROC_EVENT_NONE,
    ProcEventMarshal,
    ProcEventSocket,
)

from fivespot.adapters.node.proc_connector import ProcConnector, bound_socket
from fivespot.core.agent.matching import proc_events
from fivespot.core.agent.matching.proc_events import Event, Exec, Renamed, ThreadStarted

_MARSHAL: Final = ProcEventMarshal()


def open_pyroute2(own_pid: int) -> ProcConnector:
    """Open the process connector with pyroute2. Raise DetectorUnavailable with reason and remedy."""
    return ProcConnector(bound_socket(ProcEventSocket, ProcEventSocket.bind), own_pid, decode)


def decode(message: bytes) -> Event | None:
    """Return the process event in a datagram, using pyroute2; None if it is unreadable or not needed."""
    try:
        return _event(message)
    except Exception:  # noqa: BLE001 - pyroute2 raises many types, for a short message or a name that is not UTF-8
        return None


def _event(message: bytes) -> Event | None:
    (parsed,) = _MARSHAL.parse(message)
    if parsed["what"] == PROC_EVENT_EXEC:
        return Exec(parsed["process_tgid"])
    if parsed["what"] == PROC_EVENT_COMM:
        return Renamed(parsed["process_pid"], parsed["comm"].encode())
    if parsed["what"] == PROC_EVENT_FORK and parsed["child_pid"] != parsed["child_tgid"]:
        return ThreadStarted(parsed["child_tgid"], parsed["child_pid"])
    # PROC_EVENT_NONE is the kernel's acknowledgement. pyroute2 omits its errno, so our own decoder reads it.
    return proc_events.decode(message) if parsed["what"] == PROC_EVENT_NONE else None
