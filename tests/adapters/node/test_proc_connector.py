"""The self-test of the process connector names only the cause that it has seen."""

import errno
import os
import socket
from pathlib import Path

import pytest

from fivespot.adapters.node.detector import Choice, open_detector
from fivespot.adapters.node.errors import DetectorUnavailable
from fivespot.adapters.node.proc_connector import ProcConnector
from fivespot.adapters.node.procfs import Procfs
from fivespot.core.agent.matching.proc_events import Ack

DETECTORS = [Choice.NETLINK, Choice.PYROUTE2]


def test_missing_event_is_not_blamed_on_other_pids() -> None:
    ours, kernel = socket.socketpair(type=socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
    with kernel:
        kernel.send(b"confirmed")
        with pytest.raises(DetectorUnavailable, match="no event has arrived"):
            ProcConnector(ours, os.getpid(), lambda _: Ack(os.getpid() + 1, 0))


@pytest.mark.slow
@pytest.mark.skipif(os.geteuid() != 0, reason="the process connector needs root")
@pytest.mark.parametrize("choice", DETECTORS)
def test_proc_with_other_pids_is_noticed(tmp_path: Path, choice: Choice) -> None:
    (tmp_path / "self").symlink_to("1")
    with pytest.raises(DetectorUnavailable, match="other pids"):
        open_detector(choice, Procfs(str(tmp_path)), 1)


def test_security_module_is_no_missing_capability(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_) -> None:
        raise OSError(errno.EACCES, "Permission denied")

    monkeypatch.setattr(socket.socket, "bind", refuse)
    assert open_detector(Choice.AUTO, Procfs(), 1).reason.startswith("the netlink socket cannot be")
