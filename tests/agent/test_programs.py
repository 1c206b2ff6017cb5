"""Processes that hang, and launchers. The processes are folders, and a pipe stands for a read that hangs."""

import io
import json
import os
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import psutil
import pytest

from fivespot.adapters.node.desktop import desktop_programs
from fivespot.adapters.node.procfs import Procfs
from fivespot.adapters.node.workers import HANG_AFTER_SECONDS, MAX_WORKERS, count_reads_in_flight
from fivespot.agent.daemon.monitors.programs import Programs
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.config.commands import config_from, entry_patterns
from fivespot.core.agent.owner.obstacles import GNOME
from tests.adapters.node.hanging import hang, release
from tests.adapters.node.started import fake_process
from tests.agent.running import AGENT, agent
from tests.core.agent.corpus import DOCKER, SYSTEMD_POD
from tests.support.controlplane.waiting import wait_until


@pytest.fixture
def proc(tmp_path: Path) -> Iterator[Path]:
    root = tmp_path / "proc"
    start(root, 1, "init")
    yield root

    def released() -> bool:
        for pipe in filter(Path.is_fifo, tmp_path.rglob("*")):
            release(pipe)
        return not count_reads_in_flight()

    wait_until(released, seconds=60, what="the end of all reads", every=0.01)


def start(root: Path, pid: int, line: str, *, hangs: str = "", **more: object) -> None:
    """Let a process appear in one step, or let it execute another program."""
    argv, new = line.encode().split(), root.parent / "new"
    fake_process(new, pid, comm=argv[0], argv=argv, exe=f"/bin/{line.split(maxsplit=1)[0]}", **more)
    if hangs:
        hang(new / str(pid) / hangs)
    root.mkdir(exist_ok=True)
    if (folder := root / str(pid)).exists():
        folder.rename(root.parent / f"ended-{time.monotonic_ns()}")
    (new / str(pid)).rename(folder)


class Host:
    """`Programs`, and what it reports and logs."""

    def __init__(self, root: Path, *entries: str) -> None:
        self.reasons: list[str] = []
        self.log = io.StringIO()
        status = Telemetry(as_json=True, stream=self.log)
        self.programs = Programs(
            Procfs(str(root)), config_from(entry_patterns(entries)), status, self._report
        )

    def _report(self, reason: str, _: str) -> bool:
        self.reasons.append(reason.removeprefix("process-match: "))
        return True

    def scan(self) -> list[str]:
        """Return what a scan reports."""
        self.reasons = []
        self.programs.begin_scan(whole=True)
        return self.finish()

    def finish(self) -> list[str]:
        while not self.programs.is_done:
            self.programs.advance_scan()
        return self.reasons


def test_hang_is_read_and_logged_once(proc: Path) -> None:
    start(proc, 5, "java")
    start(proc, 7, "steam", hangs="cmdline")
    start(proc, 8, "rsync", hangs="cmdline")
    host = Host(proc, "java", "steam")
    assert host.scan() == ["java", "steam"]
    assert host.scan() == []
    assert (count_reads_in_flight(), host.log.getvalue().count("a read hangs"), host.programs.problem) == (
        2,
        2,
        "",
    )


def test_late_read_is_used(proc: Path) -> None:
    start(proc, 7, "java", hangs="cmdline")
    host = Host(proc, "pricer")
    host.programs.examine(7, announced=True)
    assert not host.programs.is_done
    (proc / "7/cmdline").write_bytes(b"java\0-jar\0pricer.jar\0")
    assert host.finish() == ["pricer"]


def test_next_program_of_a_hanging_pid_is_read(proc: Path) -> None:
    start(proc, 7, "rsync", hangs="cmdline")
    host = Host(proc, "pricer")
    assert host.scan() == []
    start(proc, 7, "java -jar pricer.jar")
    assert host.scan() == ["pricer"]


def test_known_exception_survives_a_hang(proc: Path) -> None:
    start(proc, 7, "java GradleDaemon")
    host = Host(proc, "java", "except:GradleDaemon")
    assert host.scan() == []
    hang(proc / "7/cmdline")
    assert host.scan() == []
    assert Host(proc, "java", "except:GradleDaemon").scan() == ["java"]


def test_guess_ends_with_the_hang(proc: Path) -> None:
    start(proc, 7, "jupyter-noteboo", hangs="cmdline")
    host = Host(proc, "jupyter-notebook-server")
    assert host.scan() == ["jupyter-notebook-server"]
    start(proc, 7, "jupyter-noteboo other")
    release(next(proc.parent.glob("ended-*/cmdline")))
    wait_until(lambda: not count_reads_in_flight(), seconds=60, what="the end of the read", every=0.01)
    host.scan()
    assert not host.programs.any_runs()


def test_announced_program_is_read_beyond_the_bound(proc: Path) -> None:
    host = Host(proc, "pricer", "steam")
    for first in (100, 200):
        for pid in range(first, first + 50):
            start(proc, pid, "rsync", hangs="cmdline")
        assert host.scan() == []
    start(proc, 300, "steam")
    assert host.scan() == ["steam"]
    start(proc, 301, "java -jar pricer.jar")
    host.programs.examine(301, announced=True)
    assert host.finish() == ["steam", "pricer"]
    assert count_reads_in_flight() < MAX_WORKERS
    assert "arguments of other processes are unread" in host.programs.problem


def test_blocked_processes_leave_workers_for_others(proc: Path) -> None:
    start(proc, 5, "java -jar pricer.jar")
    for pid in range(100, 200):
        start(proc, pid, "rsync", hangs="cmdline", state=b"D")
    assert Host(proc, "pricer").scan() == ["pricer"]


@pytest.mark.parametrize("file", ["cmdline", "stat"])
def test_hang_of_process_1_hides_nothing(proc: Path, file: str) -> None:
    hang(proc / "1" / file)
    start(proc, 5, "java")
    procfs = Procfs(str(proc))
    assert (procfs.why_processes_are_hidden(), procfs.kubernetes_process()) == ("", None)
    assert Host(proc, "java").scan() == ["java"]
    begun = time.monotonic()
    assert (procfs.read(1) is None) == (file == "stat")
    assert (count_reads_in_flight(), time.monotonic() - begun < HANG_AFTER_SECONDS) == (1, True)


def test_hanging_environment_gives_no_idle_times(proc: Path) -> None:
    start(proc, 7, GNOME, hangs="environ")
    (proc / "7/comm").write_text(GNOME)
    assert desktop_programs(Procfs(str(proc)), {os.getuid()}) == ({GNOME}, {os.getuid(): None})


@pytest.mark.quick(0)
def test_polling_agent_outlasts_100_hangs(proc: Path, tmp_path: Path) -> None:
    for pid in range(100, 200):
        start(proc, pid, "rsync", hangs="cmdline")
    (config := tmp_path / "list.toml").write_text('programs = ["pricer"]')
    with agent(config, "--poll", f"--proc-root={proc}") as watching:
        watching.expect("Further processes are not logged")
        start(proc, 300, "java -jar pricer.jar")
        assert watching.expect("pricer runs")["pid"] == 300
        process = psutil.Process(watching.process.pid)
        assert process.num_threads() <= MAX_WORKERS + 1
        assert process.num_fds() <= 2 * MAX_WORKERS + 10
        process.send_signal(signal.SIGTERM)
        assert watching.process.wait(10) == 0


needs_fuse = pytest.mark.skipif(
    os.getuid() != 0 or not Path("/dev/fuse").exists(), reason="a mount needs root and FUSE"
)


def with_dead_mount(dead: Path) -> tuple[str, ...]:
    # No server reads the device, so each access waits in the kernel, as on NFS.
    mount = f"mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 dead {dead}"
    return ("unshare", "--mount", "sh", "-c", f'exec 3<>/dev/fuse && {mount} && exec "$@"', "sh")


@pytest.mark.quick(0)
@needs_fuse
def test_paths_on_a_dead_mount_hide_no_linked_folder(proc: Path, tmp_path: Path) -> None:
    (dead := tmp_path / "dead").mkdir()
    (tmp_path / "cad").symlink_to("v4")
    fake_process(proc, 5, comm=b"modeler", argv=[b"modeler"], exe=f"{tmp_path}/v4/modeler")
    for pid in range(10, 10 + MAX_WORKERS):
        start(proc, pid, f"sh {dead}/{pid}.sh")
    entries = [f"{tmp_path}/cad/", *(f"{dead}/tool-{index}/" for index in range(MAX_WORKERS))]
    (config := tmp_path / "list.toml").write_text(f"programs = {entries}")
    with agent(config, "--poll", f"--proc-root={proc}", inside=with_dead_mount(dead)) as watching:
        assert watching.expect(" runs")["pid"] == 5


@pytest.mark.quick(0)
@needs_fuse
def test_agent_outlasts_a_dead_mount(proc: Path, tmp_path: Path) -> None:
    (dead := tmp_path / "dead").mkdir()
    start(proc, 5, "steam")
    start(proc, 7, "java")
    start(proc, 8, "rsync")
    (proc / "8/cmdline").unlink()
    (proc / "8/cmdline").symlink_to(dead / "file")
    (config := tmp_path / "list.toml").write_text(f'programs = ["steam", "{dead}/bin/java"]')
    with agent(config, "--poll", f"--proc-root={proc}", inside=with_dead_mount(dead)) as watching:
        assert [watching.expect(" runs")["pid"] for _ in range(2)] == [5, 7]
        watching.process.send_signal(signal.SIGTERM)
        assert watching.process.wait(10) == 0


@pytest.mark.quick(0)
@needs_fuse
def test_match_shows_programs_beside_a_dead_mount(proc: Path, tmp_path: Path) -> None:
    (dead := tmp_path / "dead").mkdir()
    start(proc, 5, f"python3 {dead}/train.py")
    start(proc, 6, f"python3 {dead}/tool")
    start(proc, 7, "steam", hangs="cmdline")
    start(proc, 8, "gimp", hangs="status")
    match = [AGENT, "match", f"--program={dead}/bin/java", f"--proc-root={proc}"]
    done = subprocess.run([*with_dead_mount(dead), *match], capture_output=True, text=True, check=True)
    rows = done.stdout.partition("REMARK\n")[2].splitlines()
    assert {row.split()[0] for row in rows} == {"init", "train.py", "python3", "steam", "gimp"}


@pytest.mark.quick(0)
def test_match_names_hangs_and_ancestors(proc: Path) -> None:
    start(proc, 5, "dockerd", cgroup=SYSTEMD_POD)
    start(proc, 6, "java", cgroup=DOCKER, ppid=5)
    start(proc, 7, "java", cgroup=DOCKER, hangs="cmdline")
    command = [AGENT, "match", "--program=java", f"--proc-root={proc}"]
    shown = json.loads(subprocess.check_output([*command, "-o", "json"], timeout=60))
    assert ([it["pid"] for it in shown["fires"]], shown["hanging"]) == ([7], [7])
    assert [(it["pid"], it["why"]) for it in shown["nearMisses"]] == [(6, "started by a pod")]
    assert "only the name counts for 1 process" in subprocess.check_output(command, text=True, timeout=60)


def launched(root: Path) -> Host:
    start(root, 7, "Rscript model.R")
    host = Host(root, "Rscript")
    assert host.scan() == ["Rscript"]
    start(root, 7, "R --file=model.R")
    assert host.scan() == []
    return host


def test_launcher_counts_until_its_process_ends(proc: Path) -> None:
    host = launched(proc)
    assert host.programs.any_runs()
    host.programs.report_again()
    assert host.scan() == ["Rscript"]
    shutil.rmtree(proc / "7")
    assert not host.programs.any_runs()


def test_match_of_a_title_ends_with_the_title(proc: Path) -> None:
    start(proc, 7, "sshd ann@pts/0")
    host = Host(proc, "argv:@pts/")
    assert host.scan() == ["@pts/"]
    start(proc, 7, "sshd ann@notty")
    assert (host.scan(), host.programs.any_runs()) == ([], False)


def test_launcher_does_not_pass_to_a_reused_pid(proc: Path) -> None:
    host, stat = launched(proc), proc / "7/stat"
    stat.write_text(stat.read_text().replace(" 70 ", " 71 "))
    assert (host.scan(), host.programs.any_runs()) == ([], False)


@pytest.mark.parametrize(
    ("entries", "counts"),
    [
        (["java", "Rscript"], True),
        (["java"], False),
        (["exact:Rscript"], False),
        (["Rscript", "except:R"], False),
    ],
)
def test_launcher_follows_a_new_list(proc: Path, entries: list[str], *, counts: bool) -> None:
    host = launched(proc)
    host.programs.switch_list(config_from(entry_patterns(entries)))
    host.programs.report_again()
    assert (host.scan(), host.programs.any_runs()) == (["Rscript"] * counts, counts)


def aged(proc: Path, *entries: str) -> Host:
    """Return a host with more old processes than a regular scan reads. It reads none above 60 next."""
    for pid in range(10, 106):
        if not (proc / str(pid)).exists():
            start(proc, pid, "idle")
    host = Host(proc, *entries)
    host.scan()
    host.scan()
    return host


def test_regular_scan_takes_over_the_rest_of_a_whole_one(proc: Path) -> None:
    start(proc, 30, "java")
    host = aged(proc, "steam")
    host.programs.switch_list(config_from(entry_patterns(["java"])))
    host.programs.begin_scan(whole=True)
    host.programs.begin_scan(whole=False)
    assert host.finish() == ["java"]


def test_regular_scan_reads_matches_and_doubts_again(proc: Path) -> None:
    start(proc, 90, "steam")
    start(proc, 91, "java", hangs="cmdline")
    host = aged(proc, "steam", "pricer")
    start(proc, 91, "python pricer")
    host.programs.report_again()
    host.programs.begin_scan(whole=False)
    assert sorted(host.finish()) == ["pricer", "steam"]


def test_late_read_is_matched_with_the_new_list(proc: Path) -> None:
    start(proc, 7, "java", hangs="cgroup")
    host = Host(proc, "java", "steam")
    host.programs.examine(7, announced=True)
    host.programs.switch_list(config_from(entry_patterns(["steam"])))
    (proc / "7/cgroup").write_bytes(b"0::/\n")
    start(proc, 7, "steam")
    assert host.finish() == ["steam"]


def test_late_miss_forgets_no_newer_match(proc: Path) -> None:
    start(proc, 7, "sh", hangs="cmdline")
    host = Host(proc, "steam")
    host.programs.examine(7, announced=True)
    with (proc / "7/cmdline").open("wb") as arguments:
        start(proc, 7, "steam")
        host.programs.examine(7, announced=True)
        arguments.write(b"sh\0")
    assert (host.finish(), host.programs.any_runs()) == (["steam"], True)


def test_new_process_with_an_old_pid_is_reported(proc: Path) -> None:
    start(proc, 7, "steam")
    host = Host(proc, "steam")
    host.scan()
    (proc / "7/stat").write_bytes((proc / "7/stat").read_bytes().replace(b" 70 ", b" 71 "))
    assert (host.scan(), host.programs.any_runs()) == (["steam"], True)


def test_end_of_one_program_hides_no_other(proc: Path) -> None:
    for pid in (7, 8, 9):
        start(proc, pid, "steam")
    host = Host(proc, "steam")
    host.scan()
    for pid, runs in ((9, True), (7, True), (8, False)):
        shutil.rmtree(proc / str(pid))
        assert host.programs.any_runs() is runs


def test_exception_that_has_ended_spares_no_hang(proc: Path) -> None:
    start(proc, 7, "java GradleDaemon")
    host = Host(proc, "java", "except:GradleDaemon")
    host.scan()
    start(proc, 7, "java")
    host.scan()
    hang(proc / "7/cmdline")
    host.programs.report_again()
    assert host.scan() == ["java"]


def test_oldest_late_read_shows_a_hang(proc: Path) -> None:
    host = Host(proc, "java")
    for pid in (7, 8):
        start(proc, pid, "java", hangs="cgroup")
        before = time.monotonic()
        host.programs.examine(pid, announced=True)
    assert host.programs.oldest_read_started_at < before


@pytest.mark.parametrize(("file", "old", "new"), [("stat", " 70 ", " 71 "), ("stat", "(java)", "(javaw)")])
def test_exception_spares_no_other_program_of_its_pid(proc: Path, file: str, old: str, new: str) -> None:
    start(proc, 7, "java GradleDaemon")
    host = Host(proc, "java", "except:GradleDaemon")
    host.scan()
    path = proc / "7" / file
    path.write_text(path.read_text().replace(old, new))
    hang(proc / "7/cmdline")
    assert host.scan() == ["java"]


def test_guess_outlasts_a_new_list(proc: Path) -> None:
    start(proc, 7, "steam", hangs="cmdline")
    host = Host(proc, "steam")
    host.scan()
    host.programs.switch_list(config_from(entry_patterns(["steam", "java"])))
    assert host.programs.any_runs()


def test_name_of_a_program_stays_on_its_line(proc: Path) -> None:
    fake_process(proc, 7, comm=b"steam\nx", argv=[b"steam"], exe="/bin/steam")
    host = Host(proc, "steam")
    host.scan()
    line = json.loads(host.log.getvalue())
    assert (line["comm"], line["exe"]) == ("steam x", "/bin/steam")
