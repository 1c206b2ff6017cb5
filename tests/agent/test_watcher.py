"""What the agent concludes from the processes, the sessions and the load of its host."""

import os
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import attrs
import pytest

from fivespot.adapters.node.detector import Choice, Detector
from fivespot.adapters.node.proc_files import MAX_READS_IF_OLD_PROCESS
from fivespot.adapters.node.workers import count_reads_in_flight
from fivespot.agent.config.file import ListFile
from fivespot.core.agent.events import Unlocked
from fivespot.core.agent.matching.proc_events import EventsLost
from fivespot.core.agent.owner.load import BUSY
from fivespot.core.agent.owner.presence import PresenceSign
from fivespot.core.agent.owner.sessions import LOGIN, UNLOCK, UNLOCKED
from fivespot.core.agent.rules.scans import scan_result
from fivespot.core.agent.view import status_of
from fivespot.core.protocol.pods import ClosedPods
from fivespot.core.protocol.request import RequestCause, cause_in
from tests.adapters.node.cgroup_usage import V2, groups
from tests.adapters.node.hanging import hang, release
from tests.adapters.node.started import fake_process
from tests.agent.stepped import LENT, SteppedAgent
from tests.core.agent.owner.states import ASKED, CLOSED
from tests.support.controlplane.waiting import wait_until
from tests.support.logind_replay import Logind, replayed_logind

ON_UNLOCK = "on_unlock = true"


@pytest.fixture
def agent(tmp_path: Path) -> SteppedAgent:
    """An agent on a closed Node whose owner is away."""
    agent = SteppedAgent(tmp_path)
    agent.reads(CLOSED)
    agent.watch(3)
    assert agent.loan.owner_away_seconds > 0
    return agent


def status(agent: SteppedAgent) -> str:
    return "\n".join(status_of(agent.state, agent.clock(), agent.loan))


def reasons(agent: SteppedAgent) -> list[str]:
    return [it.reason for it in agent.state.requests.waiting_matches]


def checks_until(agent: SteppedAgent, condition) -> None:
    wait_until(lambda: agent.check() or condition(), seconds=20, what="the agent's reading", every=0.005)


def poll_until_match(agent: SteppedAgent) -> None:
    """One poll may not suffice: it waits only briefly for the thread that reads the process."""
    wait_until(lambda: agent.daemon.watcher.poll() or reasons(agent), seconds=20, what="the match", every=0)


def lose_events(agent: SteppedAgent) -> None:
    """Replay an overflow of the kernel's buffer. A real one takes root, and 60,000 events."""

    def wait(_timeout: float) -> None:
        raise EventsLost

    agent.daemon.watcher._detector = Detector(Choice.NETLINK, "", SimpleNamespace(wait=wait))
    agent.daemon.watcher.poll()


def test_program_among_lost_events_is_found(agent: SteppedAgent) -> None:
    agent.start_program(8)
    lose_events(agent)
    agent.daemon.watcher.finish_scan()
    assert (reasons(agent), agent.telemetry.overflows) == (["process-match: steam"], 1)


def test_program_on_a_closed_node_is_reported_by_each_scan(agent: SteppedAgent) -> None:
    """A loan may have begun since the last read."""
    agent.start_program(8)
    agent.watch(35, every=5)
    assert (len(reasons(agent)), agent.telemetry.matches) == (2, 0)


def test_watcher_waits_only_while_no_scan_is_due(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path)
    watcher = agent.daemon.watcher
    waits = []
    watcher._detector = Detector(Choice.NETLINK, "", SimpleNamespace(wait=waits.append))
    watcher.check()
    watcher.poll()
    watcher.finish_scan()
    finished_at = agent.state.scans.finished_at
    watcher.poll()
    assert (waits, agent.state.scans.finished_at) == ([0, 1], finished_at)


def test_new_list_keeps_the_kernels_waiting_events(agent: SteppedAgent) -> None:
    detector = agent.daemon.watcher._detector = Detector(Choice.NETLINK, "", None)
    agent.edit_list('match_commands = ["steam"]\npoll_interval_ms = 50')
    agent.check()
    assert agent.daemon.watcher._detector is detector


@pytest.mark.parametrize("announces", [False, True])
def test_ended_program_counts_only_if_it_was_announced(agent: SteppedAgent, announces: bool) -> None:
    fake_process(agent.folder / "processes", 8, comm=b"steam", state=b"Z", cgroup=b"0::/user.slice\n")
    watcher = agent.daemon.watcher
    watcher._detector = Detector(Choice.NETLINK, "", SimpleNamespace(wait=lambda _: 8, announces=announces))
    watcher.poll()
    agent.watch(20, every=10)
    assert bool(reasons(agent)) is announces


@pytest.mark.parametrize("announces", [False, True])
def test_name_with_a_version_is_noticed(agent: SteppedAgent, announces: bool) -> None:
    fake_process(agent.folder / "processes", 8, comm=b"Steam1.2", argv=[b"Steam1.2"], exe="/opt/Steam1.2")
    if announces:
        watcher = agent.daemon.watcher
        watcher._detector = Detector(Choice.NETLINK, "", SimpleNamespace(wait=lambda _: 8, announces=True))
        poll_until_match(agent)
    else:
        agent.watch(20, every=10)
    assert reasons(agent)


def test_only_a_finished_scan_counts(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path)
    agent.start_program(8)
    hang(pipe := tmp_path / "processes/8/cgroup")
    agent.daemon.watcher.check()
    for _ in range(4):
        agent.daemon.watcher.poll()
    try:
        assert scan_result(agent.state, agent.clock()) is None
    finally:
        wait_until(
            lambda: release(pipe) or agent.daemon.watcher.poll() or agent.state.scans.heartbeat_part,
            seconds=60,
            what="the scan",
            every=0,
        )


def test_list_can_be_changed_back(agent: SteppedAgent) -> None:
    for name in ("java", "steam"):
        agent.edit_list(f'match_commands = ["{name}"]')
        agent.check()
    agent.start_program(8)
    agent.watch(20, every=10)
    assert reasons(agent) == ["process-match: steam"]


def test_new_poll_interval_is_used(agent: SteppedAgent) -> None:
    agent.edit_list('match_commands = ["steam"]\npoll_interval_ms = 50')
    agent.check()
    assert agent.daemon.watcher._detector.source._interval == 0.05


def test_edit_during_a_read_of_the_list_is_noticed(tmp_path: Path) -> None:
    os.mkfifo(path := tmp_path / "list")
    file = ListFile(str(path))
    with ThreadPoolExecutor() as pool:
        pool.submit(file.load)
        with path.open("w") as pipe:
            pipe.write(ON_UNLOCK)
            path.unlink()
            path.write_text("on_load = true")
    assert file.has_changed()
    file.load()
    assert not file.has_changed()


def test_short_program_restarts_the_absence(agent: SteppedAgent) -> None:
    agent.start_program(8)
    poll_until_match(agent)
    agent.end_program(8)
    agent.watch(1)
    assert (agent.loan.owner_away_seconds, agent.loan.presence_signs) == (0, set())


def test_owner_is_there_while_a_program_runs(agent: SteppedAgent) -> None:
    agent.start_program(8)
    agent.watch(20)
    assert agent.loan.presence_signs == {PresenceSign.PROGRAM}


def test_gap_in_the_watch_restarts_the_absence(agent: SteppedAgent, subtests: pytest.Subtests) -> None:
    for name, gap in (
        ("lost events", lambda: lose_events(agent)),
        ("a new list", lambda: agent.edit_list('match_commands = ["java"]')),
        ("a hang", lambda: agent.clock.advance(11)),
        ("a suspend", lambda: agent.clock.advance(31, asleep=True)),
    ):
        with subtests.test(name):
            agent.watch(2)
            gap()
            agent.check()
            assert agent.loan.owner_away_seconds == 0


def test_hidden_processes_are_no_absence(agent: SteppedAgent) -> None:
    agent.end_program(1)
    agent.watch(35, every=5)
    assert (agent.loan.presence_signs, scan_result(agent.state, agent.clock())) == (
        {PresenceSign.UNKNOWN},
        None,
    )
    assert "may miss your programs" in status(agent)
    assert "processes failed" in agent.telemetry.readiness()[1]


def test_missing_list_is_no_absence(agent: SteppedAgent) -> None:
    agent.edit_list("")
    agent.watch(3)
    assert agent.loan.presence_signs == {PresenceSign.UNKNOWN}


def test_unread_arguments_are_no_absence(agent: SteppedAgent) -> None:
    pipes = [agent.folder / f"processes/{pid}/cmdline" for pid in range(10, 10 + MAX_READS_IF_OLD_PROCESS)]
    for pipe in pipes:
        agent.start_program(int(pipe.parent.name), b"nfs")
        hang(pipe)
    try:
        agent.watch(20, every=5)
        assert (agent.loan.presence_signs, "many reads hang" in status(agent)) == (
            {PresenceSign.UNKNOWN},
            True,
        )
    finally:
        wait_until(
            lambda: [*map(release, pipes)] and not count_reads_in_flight(),
            seconds=60,
            what="the end of all reads",
        )


def test_read_that_never_ends_is_a_hang(agent: SteppedAgent) -> None:
    agent.start_program(8, b"nfs")
    hang(pipe := agent.folder / "processes/8/cgroup")
    agent.edit_list('match_commands = ["nfs"]')
    watcher = agent.daemon.watcher
    watcher.check()
    watcher.poll()
    agent.clock.awake = time.monotonic()
    try:
        for _ in range(3):
            agent.clock.advance(5)
            watcher.check()
        assert (agent.loan.owner_away_seconds, "The agent hangs" in status(agent)) == (0, True)
    finally:
        wait_until(
            lambda: release(pipe) or watcher.poll() or reasons(agent), seconds=60, what="the read", every=0
        )


def test_scan_with_the_old_list_does_not_count(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path)
    agent.daemon.watcher.check()
    agent.edit_list('match_commands = ["java"]')
    agent.daemon.watcher.finish_scan()
    assert scan_result(agent.state, agent.clock()) is None


def test_new_list_is_compared_with_every_old_process(agent: SteppedAgent) -> None:
    for pid in range(10, 70):
        agent.start_program(pid, b"java")
    agent.reads(LENT)
    agent.watch(35, every=5)
    agent.edit_list('match_commands = ["java"]')
    agent.check()
    assert agent.telemetry.matches == 60


def test_refused_list_leaves_the_last_one_in_force(agent: SteppedAgent) -> None:
    agent.edit_list("match_commands = [")
    agent.check()
    assert agent.state.scans.config.wanted_pattern_texts == ("steam",)
    assert "previous configuration stays" in agent.telemetry.readiness()[1]


def test_unlock_counts_only_if_the_list_has_it(agent: SteppedAgent) -> None:
    agent.send(Unlocked(UNLOCK))
    assert reasons(agent) == []


def test_unlocked_desktop_is_heard_beside_pods(tmp_path: Path, logind: Logind, subtests, request) -> None:
    logind.log_in("desk", LockedHint=True)
    agent = SteppedAgent(tmp_path, listed=ON_UNLOCK)
    checks_until(agent, lambda: not agent.loan.presence_signs)
    request.addfinalizer(agent.close)
    logind.plasma_unlocks("desk")
    checks_until(agent, lambda: agent.loan.presence_signs == {PresenceSign.UNLOCKED})
    assert (reasons(agent), agent.telemetry.matches) == ([UNLOCK], 1)
    for name, node, is_heard in (
        ("closed", CLOSED, False),
        ("closed, with a pod", attrs.evolve(CLOSED, pods=ClosedPods.STOPPABLE), True),
        ("closed, with an ending pod", attrs.evolve(CLOSED, pods=ClosedPods.ENDING), False),
        ("lent with awayFor, but no longer asked", attrs.evolve(LENT, away_for=ASKED.away_for), True),
        ("lent without awayFor", LENT, True),
    ):
        with subtests.test(name):
            for each in (CLOSED, CLOSED, node):
                agent.reads(each)
            agent.check()
            assert reasons(agent) == ([UNLOCKED] if is_heard else [])


def test_lost_bus_is_no_absence_and_hides_no_login(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with tempfile.TemporaryDirectory() as folder, replayed_logind(Path(folder)) as logind:
        monkeypatch.setenv("DBUS_SYSTEM_BUS_ADDRESS", logind.address)
        agent = SteppedAgent(tmp_path, listed=ON_UNLOCK)
        checks_until(agent, lambda: not agent.loan.presence_signs)
    checks_until(agent, lambda: "logind cannot be reached" in status(agent))
    assert (agent.loan.presence_signs, "logind failed" in agent.telemetry.readiness()[1]) == (
        {PresenceSign.UNKNOWN},
        True,
    )
    with tempfile.TemporaryDirectory() as folder, replayed_logind(Path(folder)) as logind:
        logind.log_in("new", LockedHint=True)
        monkeypatch.setenv("DBUS_SYSTEM_BUS_ADDRESS", logind.address)
        checks_until(agent, lambda: not agent.loan.presence_signs)
        assert reasons(agent) == [LOGIN]
        agent.close()


def test_limit_on_the_node_turns_the_load_on_for_any_list(agent: SteppedAgent) -> None:
    agent.reads(attrs.evolve(LENT, load_limit=0.5))
    for used, signs in ((100, {PresenceSign.UNKNOWN}), (103, set()), (133, {PresenceSign.LOAD})):
        assert reasons(agent) == []
        groups(agent.folder / "cgroups", V2, {"user.slice": used})
        agent.watch(30, every=5)
        assert agent.loan.presence_signs == signs
    assert "1.00 cores over the last 30 s; the limit is 0.5" in status(agent)
    assert (reasons(agent), cause_in(BUSY)) == ([BUSY], RequestCause.PRESENCE)


def test_load_that_is_not_measured_is_not_away(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path, listed="on_load = true")
    limited = attrs.evolve(CLOSED, load_limit=0.5)
    for node, problem in ((None, "not answered yet"), (CLOSED, "no limit"), (limited, "no control group")):
        agent.reads(node)
        agent.check()
        # Without a limit, the problem keeps only a Node with `onLoad` closed.
        assert agent.loan.presence_signs == (set() if node is CLOSED else {PresenceSign.UNKNOWN})
        assert problem in status(agent)


def test_running_watcher_checks_the_host_once_a_second(tmp_path: Path) -> None:
    def wait(_timeout: float) -> None:
        checks.append(agent.state.host_watch.checked_at)
        agent.clock.advance(0.4)
        if len(checks) == 7:
            raise SystemExit

    agent = SteppedAgent(tmp_path)
    checks, closed = [], []
    source = SimpleNamespace(wait=wait, close=lambda: closed.append(True))
    agent.daemon.watcher._detector = Detector(Choice.NETLINK, "", source)
    with pytest.raises(SystemExit):
        agent.daemon.watcher.run()
    assert (len(set(checks)), closed) == (3, [True])


@pytest.mark.parametrize(
    ("choice", "name", "tries"),
    [
        (Choice.AUTO, Choice.POLL, True),
        (Choice.AUTO, Choice.NETLINK, False),
        (Choice.POLL, Choice.POLL, False),
    ],
)
def test_only_a_fallback_to_polling_is_tried_again(tmp_path: Path, choice, name, tries: bool) -> None:
    agent = SteppedAgent(tmp_path, choice=choice)
    watcher = agent.daemon.watcher
    watcher._detector.source.close()
    closed = []
    watcher._detector = Detector(name, "", SimpleNamespace(close=lambda: closed.append(True)))
    for seconds, is_replaced in ((290, False), (20, tries)):
        agent.clock.advance(seconds)
        agent.check()
        assert bool(closed) is is_replaced
    agent.close()


def test_program_is_reported_once_in_each_loan(agent: SteppedAgent) -> None:
    agent.start_program(8)
    for number, since in enumerate(("x", "y"), 1):
        for _ in range(3):
            agent.reads(attrs.evolve(LENT, lent_since=since))
        agent.watch(35, every=5)
        assert agent.telemetry.matches == number
    assert "steam runs pid=8 field=" in agent.log.getvalue()


def test_late_read_is_awaited_without_a_pause(agent: SteppedAgent) -> None:
    agent.start_program(8)
    hang(pipe := agent.folder / "processes/8/cgroup")
    watcher = agent.daemon.watcher
    watcher._programs.examine(8, announced=True)
    try:
        assert watcher._longest_wait() < 0.1
    finally:
        wait_until(
            lambda: release(pipe) or watcher.poll() or watcher._programs.is_done,
            seconds=60,
            what="the read",
            every=0,
        )


def test_single_scan_finds_a_running_program(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path, dry_run=True, once=True)
    agent.start_program(8)
    agent.daemon.run_once()
    assert agent.telemetry.matches == 1
