"""The threads between the decision and the host: queues, ticks, and the wait for a sync."""

import io
import subprocess
import sys
import threading
from contextlib import suppress
from pathlib import Path
from queue import Empty
from types import SimpleNamespace

import pytest

from fivespot.adapters.node.detector import Choice, Detector
from fivespot.agent.daemon.answers import open_socket
from fivespot.agent.daemon.effects.action_queue import ActionQueue
from fivespot.agent.daemon.effects.process import log_or_exit
from fivespot.agent.daemon.monitors.clock import send_ticks
from fivespot.agent.daemon.store import StateStore
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.actions import Log, ReadNode, ScheduleTick, SetProblem
from fivespot.core.agent.events import NodeRead, StatusAsked, Tick
from fivespot.core.agent.view import loan_of
from tests.agent.stepped import SteppedAgent
from tests.core.agent.owner.states import CLOSED
from tests.support.controlplane.waiting import wait_until
from tests.support.gobuild.programs import skip_or_fail


def test_flush_waits_for_all_results_in_their_order() -> None:
    results = []
    disk = threading.Event()
    queue = ActionQueue("test", lambda it: disk.wait() and it, results.append)
    for action in (1, None, 2):
        queue.put(action)
    queue.flush(0)
    threading.Timer(0.01, disk.set).start()
    queue.flush(240)
    assert results == [1, 2]


def test_tick_comes_at_the_scheduled_time(tmp_path: Path) -> None:
    def enqueue(action) -> None:
        if action == ReadNode():
            raise InterruptedError

    def next_time(timeout: float) -> ScheduleTick:
        """Wait on the host's clock."""
        if agent.daemon._ticks.empty():
            agent.clock.advance(timeout)
        return agent.daemon._ticks.get_nowait()

    agent = SteppedAgent(tmp_path)
    agent.reads(CLOSED)
    agent.clock.advance(5)
    with suppress(InterruptedError):
        send_ticks(StateStore(agent.state, enqueue, agent.clock), SimpleNamespace(get=next_time))
    assert agent.clock.uptime == pytest.approx(agent.state.sync.tick_at)


def test_actions_are_enqueued_before_the_next_step(tmp_path: Path) -> None:
    def enqueue(action) -> None:
        if action == ReadNode():
            other.start()
            other.join(0.05)
        order.append(type(action))

    agent = SteppedAgent(tmp_path)
    order = []
    store = StateStore(agent.state, enqueue, agent.clock)
    other = threading.Thread(target=store.send, args=[NodeRead("desk-7", CLOSED)])
    store.send(Tick())
    other.join()
    assert order[0] is ReadNode


def test_user_waits_for_a_read_after_the_question(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path)
    store = agent.daemon.store
    store.send(Tick())
    asked_at = store.send_and_sync(StatusAsked(), 0).at
    store.send(NodeRead("desk-7", CLOSED))
    assert loan_of(store.state, agent.clock(), asked_at).problem == "the cluster does not answer"
    threading.Timer(0.01, lambda: [store.send(NodeRead("desk-7", CLOSED)) for _ in range(2)]).start()
    asked_at = store.send_and_sync(StatusAsked(), threading.TIMEOUT_MAX).at
    assert loan_of(store.state, agent.clock(), asked_at).problem == ""


def test_only_the_uptime_counts_a_suspend() -> None:
    """A time namespace moves the clock as a suspend does."""
    inside = ["unshare", "--user", "--map-root-user", "--time", "--fork", "--boottime=1000000"]
    if subprocess.run([*inside, "true"], capture_output=True, check=False).returncode:
        skip_or_fail("this user gets no time namespace")
    code = (
        "from fivespot.agent.daemon.monitors.clock import *; "
        "it = host_clocks(); print(it.uptime - it.awake_seconds)"
    )
    assert float(subprocess.check_output([*inside, sys.executable, "-c", code])) > 900000


def test_hung_agent_exits_to_be_started_again() -> None:
    code = "from fivespot.agent.daemon.effects.process import *; log_or_exit(None, Exit(is_removed=False))"
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, check=False)
    assert (done.returncode, done.stderr) == (1, b"")


def test_ticks_go_on_without_a_schedule(tmp_path: Path) -> None:
    def next_time(timeout: float) -> None:
        waits.append(timeout)
        agent.clock.advance(timeout)
        raise Empty if len(waits) < 4 else InterruptedError

    agent = SteppedAgent(tmp_path)
    waits = []
    with suppress(InterruptedError):
        send_ticks(agent.daemon.store, SimpleNamespace(get=next_time))
    assert waits == pytest.approx([10] * 4)
    assert agent.state.lifetime.hang_seen_at is not None, "only a tick has run the decision"


def test_agent_that_ends_waits_for_its_files_and_log(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path, dry_run=True)
    agent.daemon.run_once()
    agent.daemon.watcher._detector = Detector(Choice.NETLINK, "", SimpleNamespace(wait=sys.exit, close=int))
    with pytest.raises(SystemExit):
        agent.daemon.run()
    assert [name for name, _ in agent.flushed] == ["files", "log"] * 3, "at the start, and at each end"


def test_log_has_level_and_fields_of_its_action() -> None:
    telemetry = Telemetry(as_json=False, stream=(log := io.StringIO()))
    log_or_exit(telemetry, Log("warning", "text", (("uid", 7),), matches=1, requests=2))
    log_or_exit(telemetry, SetProblem("node", "not joined", "info"))
    assert [it.partition(" ")[2] for it in log.getvalue().splitlines()] == [
        "warning text uid=7",
        "info not joined",
    ]
    assert {"fivespot_agent_matches_total 1", "fivespot_agent_requests_total 2"} < set(
        telemetry.metrics().splitlines()
    )


def test_running_agent_has_a_clock_beside_its_watcher(tmp_path: Path) -> None:
    def wait(_timeout: float) -> None:
        agent.clock.advance(60)
        agent.daemon._ticks.put(ScheduleTick(0))
        wait_until(lambda: agent.state.lifetime.hang_seen_at, seconds=20, what="a tick", every=0.005)
        raise SystemExit

    agent = SteppedAgent(tmp_path)
    agent.daemon.watcher._detector = Detector(Choice.NETLINK, "", SimpleNamespace(wait=wait, close=int))
    with pytest.raises(SystemExit):
        agent.daemon.run()


def test_agent_without_a_socket_says_why(tmp_path: Path) -> None:
    telemetry = Telemetry(as_json=False, stream=(log := io.StringIO()))
    (tmp_path / "file").touch()
    assert open_socket(tmp_path / "file/socket", telemetry) is None
    assert "`status` and `request` are not available" in log.getvalue()
