"""What the watcher concludes from the processes of its host."""

import io
import itertools
import shutil
from pathlib import Path
from threading import Event

from fivespot.adapters.node.detector import Choice
from fivespot.adapters.node.procfs import Procfs
from fivespot.agent.config.lists import FileList
from fivespot.agent.daemon.monitors.processes import Watcher
from fivespot.agent.daemon.presence import OwnerPresence
from fivespot.agent.telemetry import Telemetry
from tests.adapters.node.started import fake_process
from tests.agent.test_run_command import write


def watching(folder: Path, scans: list, first_pid: int = 1) -> Watcher:
    fake_process(folder / "proc", first_pid, comm=b"init")
    write(folder / "list", "steam")
    watcher = Watcher(
        FileList(str(folder / "list")),
        Procfs(str(folder / "proc")),
        Choice.POLL,
        status=Telemetry(as_json=False, stream=io.StringIO()),
        submit=lambda *_: True,
        scanned=scans.append,
        newly_armed=Event(),
        presence=OwnerPresence(itertools.count().__next__),
        ticked=lambda: None,
    )
    watcher._tick()
    watcher._tick()
    return watcher


def test_short_program_restarts_the_absence(tmp_path: Path) -> None:
    watcher = watching(tmp_path, [])
    assert watcher.presence.now()[1] > 0
    fake_process(tmp_path / "proc", 8, comm=b"steam")
    watcher.scan()
    shutil.rmtree(tmp_path / "proc/8")
    watcher._tick()
    assert watcher.presence.now()[1] == 0


def test_hidden_processes_are_no_absence(tmp_path: Path) -> None:
    assert watching(tmp_path, [], first_pid=2).presence.now()[1] == 0


def test_scan_with_the_old_list_does_not_count(tmp_path: Path) -> None:
    watcher = watching(tmp_path, scans := [])
    write(tmp_path / "list", "java")
    while watcher._scanning:
        watcher._scan_next()
    assert scans == []
