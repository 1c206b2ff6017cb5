"""Real processes of this machine, and fake ones for what a test cannot start."""

import os
import resource
import shutil
import subprocess
import sys
import threading
from pathlib import Path
from typing import Any

import psutil
import pytest

from fivespot.adapters.node.proc_files import MAX_CMDLINE
from fivespot.adapters.node.procfs import Procfs
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.patterns import read_entry
from fivespot.core.agent.matching.match import (
    MISS,
    NO_AGENT_PROCESS,
    UNDECIDED,
    Field,
    Hit,
    Matcher,
    MatchResult,
    Miss,
)
from fivespot.core.agent.matching.process import Exclusion
from tests.adapters.node.started import fake_process, program, read_all, running, script, settled, unique
from tests.core.agent.corpus import CGROUPFS_POD, POD_UID, SYSTEMD_POD

PROC = Procfs()
JAVA = shutil.which("java")


def looking_for(*commands: str) -> Matcher:
    return Matcher(AgentConfig(match_commands=commands))


def test_program_matches_by_its_name(tmp_path: Path) -> None:
    name = unique()
    path = program(tmp_path, name)
    with running([path, "60"]) as pid:
        assert settled(PROC, pid, looking_for(name)) == Hit(name, Field.EXE)
        found = PROC.read(pid)
    assert found is not None
    assert (found.pid, found.ppid, found.comm) == (pid, os.getpid(), name.encode())
    assert (found.exe, found.argv) == (path, (path, b"60"))
    assert found.ancestor_pids is not None
    assert found.ancestor_pids[:2] == (os.getpid(), os.getppid())
    assert found.cgroup == Path("/proc/self/cgroup").read_bytes()
    assert not found.is_kernel_thread


def test_program_with_a_deleted_file_matches_by_its_name(tmp_path: Path) -> None:
    name = unique()
    path = program(tmp_path, name)
    with running([path, "60"]) as pid:
        (tmp_path / name).unlink()
        assert settled(PROC, pid, looking_for(name)) == Hit(name, Field.EXE)
        found = PROC.read(pid)
    assert found is not None
    assert found.exe == path + b" (deleted)"


@pytest.mark.parametrize("name", [b"\xff\xfe\x80", b"a) R 1 (\nb", b"(", b") ", b" x\t"])
def test_name_of_any_bytes_is_read_unchanged(tmp_path: Path, name: bytes) -> None:
    with running([program(tmp_path, name), "60"]) as pid:
        settled(PROC, pid, looking_for("nothing"))
        found = PROC.read(pid)
    assert found is not None
    assert (found.comm, found.ppid) == (name, os.getpid())
    assert found.exe is not None
    assert found.exe.rpartition(b"/")[2] == name


def test_name_longer_than_15_bytes_matches_by_the_executable(tmp_path: Path) -> None:
    name = f"{unique()}-and-more-than-fifteen"
    with running([program(tmp_path, name), "60"]) as pid:
        assert settled(PROC, pid, looking_for(name)) == Hit(name, Field.EXE)


def test_path_of_a_link_matches_a_start_by_name(tmp_path: Path) -> None:
    name = unique()
    (tmp_path / "bin").mkdir()
    (tmp_path / "alternative").symlink_to(os.fsdecode(program(tmp_path, "version-17")))
    (tmp_path / "bin" / name).symlink_to("../alternative")
    (tmp_path / "bin" / "applet").symlink_to("../alternative")
    (tmp_path / name).symlink_to(name)
    paths = {f"bin/{name}": True, f"bin/{name} 60": True, "bin/applet": False, name: False}
    with running([name, "60"], env={"PATH": str(tmp_path / "bin")}) as pid:
        for path, matches in paths.items():
            matcher = Matcher(AgentConfig(match_argv_substrings=(f"{tmp_path}/{path}",)))
            assert isinstance(settled(PROC, pid, matcher), Hit) is matches, path


def test_script_matches_by_its_name(tmp_path: Path) -> None:
    name = unique()
    file = script(tmp_path, f"{name}.sh")
    with running(["sh", file]) as pid:
        assert settled(PROC, pid, looking_for(name)) == Hit(name, Field.OPERAND)
    with running([file]) as pid:
        assert settled(PROC, pid, looking_for(name)) == Hit(name, Field.COMM)


def test_python_module_matches_by_its_name(tmp_path: Path) -> None:
    name = unique()
    (tmp_path / f"{name}.py").write_text("input()\n")
    with running([sys.executable, "-um", name], cwd=tmp_path) as pid:
        assert settled(PROC, pid, looking_for(name)) == Hit(name, Field.OPERAND)


def test_name_among_the_arguments_does_not_match(tmp_path: Path) -> None:
    name = unique()
    (tmp_path / name).touch()
    with running(["tail", "-f", tmp_path / name]) as pid:
        assert settled(PROC, pid, looking_for(name)) == MISS


@pytest.mark.skipif(JAVA is None, reason="there is no java on this machine")
def test_java_matches_by_name_and_by_main_class() -> None:
    # The debugger stops Java before it loads the class, which does not exist.
    debug = "-agentlib:jdwp=transport=dt_socket,server=y,suspend=y,address=127.0.0.1:0"
    with running([str(JAVA), debug, "-cp", "/opt/steam", "com.intellij.idea.Main"]) as pid:
        assert settled(PROC, pid, looking_for("java")) == Hit("java", Field.EXE)
        assert settled(PROC, pid, looking_for("idea")) == Hit("idea", Field.OPERAND_WORD)
        assert settled(PROC, pid, looking_for("steam", "javac", "jdwp")) == MISS


def test_empty_arguments_are_kept() -> None:
    with running([b"", "60"], executable=shutil.which("sleep")) as pid:
        settled(PROC, pid, looking_for("nothing"))
        found = PROC.read(pid)
    assert found is not None
    assert found.argv == (b"", b"60")


def test_zombie_has_only_its_name(tmp_path: Path) -> None:
    name = unique()
    with subprocess.Popen([program(tmp_path, name), "0"]) as process:
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        assert settled(PROC, process.pid, looking_for(name)) == Miss(Exclusion.DEAD)
        assert settled(PROC, process.pid, looking_for(name), announced=True) == Hit(name, Field.COMM)
        found = PROC.read(process.pid)
    assert found is not None
    assert (found.state, found.exe, found.argv) == ("Z", None, ())
    assert PROC.read(process.pid) is None
    assert PROC.examine(process.pid, looking_for(name)) is None


@pytest.mark.parametrize("arguments", [[], ["two words", "", "a\nb"], [b"\xff\xfe", "ü"]])
def test_processes_are_read_as_psutil_reads_them(tmp_path: Path, arguments: list[str | bytes]) -> None:
    with running([script(tmp_path, unique()), *arguments]) as pid:
        settled(PROC, pid, looking_for("nothing"))
        (facts,) = (found for found in read_all(PROC) if found.pid == pid)
        process = psutil.Process(pid)
        assert facts.ppid == process.ppid()
        assert [os.fsdecode(argument) for argument in facts.argv] == process.cmdline()


def test_title_of_a_server_is_one_argument() -> None:
    """psutil would split it at its blanks."""
    title = "sshd: /usr/sbin/sshd -D [listener] 0 of 10-100 startups"
    with running([title], executable=shutil.which("cat")) as pid:
        settled(PROC, pid, looking_for("nothing"))
        found = PROC.read(pid)
    assert found is not None
    assert found.argv == (title.encode(),)


def test_processes_that_start_and_end_cause_no_error() -> None:
    stop = threading.Event()

    def storm() -> None:
        while not stop.is_set():
            subprocess.run(["true"], check=True)

    thread = threading.Thread(target=storm)
    before = len([*Path("/proc/self/fd").iterdir()])
    thread.start()
    try:
        matcher = looking_for("nothing")
        for _ in range(30):
            for pid in PROC.pids():
                found = PROC.examine(pid, matcher)
                assert found is None or found[1] in {MISS, UNDECIDED} or isinstance(found[1], Miss)
    finally:
        stop.set()
        thread.join()
    assert len([*Path("/proc/self/fd").iterdir()]) == before


def test_reader_knows_itself_its_threads_and_its_ancestors() -> None:
    ready, done = threading.Event(), threading.Event()
    numbers: list[int] = []

    def wait() -> None:
        numbers.append(threading.get_native_id())
        ready.set()
        done.wait()

    thread = threading.Thread(target=wait)
    thread.start()
    ready.wait()
    try:
        itself = PROC.own_process_family()
    finally:
        done.set()
        thread.join()
    assert itself.pid == os.getpid()
    assert {os.getpid(), os.getppid(), *numbers} <= {pid for pid, _ in itself.family}
    assert itself.exe is None, "this interpreter runs other programs too"
    own = Path(sys.executable).resolve().name
    assert settled(PROC, os.getpid(), looking_for(own), itself=itself) == Miss(Exclusion.AGENT)
    assert isinstance(settled(PROC, os.getpid(), looking_for(own)), Hit)


def test_child_of_the_reader_never_matches(tmp_path: Path) -> None:
    name = unique()
    with running([program(tmp_path, name), "60"]) as pid:
        assert settled(PROC, pid, looking_for(name), itself=PROC.own_process_family()) == Miss(
            Exclusion.AGENT
        )


@pytest.mark.skipif(os.getuid() != 0, reason="only root can give up its rights")
def test_name_matches_without_permission_on_the_executable(tmp_path: Path) -> None:
    name = unique()
    reader = (
        "import os, sys\n"
        "from fivespot.adapters.node.procfs import Procfs\n"
        "from fivespot.core.agent.config.file import AgentConfig\n"
        "from fivespot.core.agent.matching.match import Matcher\n"
        "os.setgroups([])\nos.setresgid(65534, 65534, 65534)\nos.setresuid(65534, 65534, 65534)\n"
        "print(Procfs().examine(int(sys.argv[1]), Matcher(AgentConfig(match_commands=(sys.argv[2],)))))\n"
    )
    with running([program(tmp_path, name), "60"]) as pid:
        settled(PROC, pid, looking_for(name))
        done = subprocess.run(
            [sys.executable, "-c", reader, str(pid), name], capture_output=True, text=True, check=True
        )
    assert "exe=None" in done.stdout
    assert f"Hit(pattern={name!r}" in done.stdout


def test_lack_of_file_descriptors_is_an_error() -> None:
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (0, hard))
    try:
        with pytest.raises(OSError, match="Too many open files"):
            PROC.read(os.getpid())
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))


def test_long_command_line_is_cut() -> None:
    many = ["x" * 120_000] * 4
    with running([sys.executable, "-c", "input()", *many]) as pid:
        settled(PROC, pid, looking_for("nothing"))
        found = PROC.read(pid)
    assert found is not None
    assert sum(len(argument) + 1 for argument in found.argv) == MAX_CMDLINE + 1


# Fake processes


def test_another_proc_root_is_read(tmp_path: Path) -> None:
    fake_process(tmp_path, 5, comm=b"java", argv=[b"java"], exe="/usr/bin/java")
    fake_process(tmp_path, 7, comm=b"java", argv=[b"java"], exe="/usr/bin/java", cgroup=SYSTEMD_POD, ppid=5)
    (tmp_path / "meminfo").touch()
    there = Procfs(str(tmp_path))
    assert there.pids() == [5, 7]
    assert there.own_process_family() == NO_AGENT_PROCESS
    assert settled(there, 5, looking_for("java")) == Hit("java", Field.EXE)
    assert settled(there, 7, looking_for("java")) == Miss(Exclusion.POD)
    assert [facts.ancestor_pids for facts in read_all(there)] == [(1,), (5, 1)]


def test_links_are_followed_on_the_host(tmp_path: Path) -> None:
    fake_process(tmp_path, 5, comm=b"java", argv=[b"java"], exe="/jdk/java")
    (tmp_path / "1/root/usr/bin").mkdir(parents=True)
    (tmp_path / "1/root/usr/bin/java").symlink_to("/alternative")
    (tmp_path / "1/root/alternative").symlink_to("/jdk/java")
    matcher = Matcher(AgentConfig(match_argv_substrings=("/usr/bin/java",)))
    assert settled(Procfs(str(tmp_path)), 5, matcher) == Hit("/usr/bin/java", Field.ARGV)


def test_exiting_process_on_cgroup_v1_keeps_its_pod(tmp_path: Path) -> None:
    fake_process(tmp_path, 4, comm=b"sh", cgroup=CGROUPFS_POD)
    for pid, parent in ((5, 4), (6, 1), (7, 1)):
        fake_process(tmp_path, pid, comm=b"java", cgroup=b"8:pids:/\n0::/\n", ppid=parent, exiting=True)
    (tmp_path / "6/cpuset").write_text(f"/kubepods/pod{POD_UID}/x\n")
    there, java = Procfs(str(tmp_path)), looking_for("java")
    found = [settled(there, pid, java, announced=True) for pid in (5, 6, 7)]
    assert found == [Miss(Exclusion.POD), Miss(Exclusion.POD), Hit("java", Field.COMM)]
    assert settled(there, 7, java) == Miss(Exclusion.DEAD)


def test_process_without_cgroups_is_no_pod(tmp_path: Path) -> None:
    fake_process(tmp_path, 5, comm=b"java", argv=[b"java"], exe="/usr/bin/java", cgroup=None)
    assert settled(Procfs(str(tmp_path)), 5, looking_for("java")) == Hit("java", Field.EXE)


def test_exec_during_a_read_is_undecided(tmp_path: Path) -> None:
    fake_process(tmp_path, 5, comm=b"sh", argv=[b"vim", b"/x/idea.sh"], exe="/bin/sh")

    class Execs(Matcher):
        def match(self, *arguments: Any, **options: Any) -> MatchResult:
            link = tmp_path / "5" / "exe"
            link.unlink()
            link.symlink_to("/usr/bin/vim")
            return super().match(*arguments, **options)

    found = Procfs(str(tmp_path)).examine(5, Execs(AgentConfig(match_commands=("idea",))))
    assert found is not None
    assert found[1] == UNDECIDED
    assert settled(Procfs(str(tmp_path)), 5, looking_for("idea")) == MISS


def test_loop_of_parents_ends(tmp_path: Path) -> None:
    fake_process(tmp_path, 5, comm=b"a", ppid=7)
    fake_process(tmp_path, 7, comm=b"b", ppid=5)
    facts = Procfs(str(tmp_path)).read(5)
    assert facts is not None
    assert facts.ancestor_pids == (7, 5)


@pytest.mark.parametrize(
    "stat", [b"", b"5", b"5 (java", b"5 (java) S 1", b"5 (java) S x" + b" 0" * 40, b")(" + b" 0" * 40]
)
def test_malformed_process_is_ignored(tmp_path: Path, stat: bytes) -> None:
    fake_process(tmp_path, 5, comm=b"java")
    (tmp_path / "5" / "stat").write_bytes(stat)
    assert Procfs(str(tmp_path)).read(5) is None


def test_unread_program_counts_by_what_it_leaves(tmp_path: Path, subtests: pytest.Subtests) -> None:
    matcher = Matcher(AgentConfig(programs=(read_entry("idea"), read_entry("except:idea --index"))))
    for number, (what, other, counts) in enumerate((
        ("a fork in a new session", {"comm": b"idea", "argv": [b"idea"], "group": 8, "session": 8}, True),
        ("an excepted fork", {"comm": b"idea", "argv": [b"idea", b"--index"]}, False),
        ("an adopted child", {}, True),
        ("a child that is not adopted yet", {"ppid": 7}, True),
        ("a child that ends", {"exiting": True}, False),
        ("the next program of its pipeline", {"ppid": 5}, False),
        ("an orphan of another job", {"group": 6}, False),
    )):  # fmt: skip
        with subtests.test(what):
            root = tmp_path / str(number)
            fake_process(root, 1, comm=b"init", ppid=0, group=1, session=1)
            fake_process(root, 5, comm=b"bash", group=5, session=5)
            fake_process(root, 7, comm=b"idea", state=b"Z", exiting=True, ppid=5, group=7, session=5)
            fake_process(root, 8, **{"comm": b"java", "argv": [b"java"], "group": 7, "session": 5, **other})
            assert isinstance(settled(Procfs(str(root)), 7, matcher, announced=True), Hit) == counts


def test_kubernetes_is_found_without_a_command_line(tmp_path: Path) -> None:
    procfs = Procfs(str(tmp_path))
    fake_process(tmp_path, 1, comm=b"init")
    fake_process(tmp_path, 2, comm=b"kubelet", state=b"Z")
    assert procfs.kubernetes_process() is None
    fake_process(tmp_path, 8, comm=b"pause", cgroup=SYSTEMD_POD)
    # A pipe without a writer blocks its reader.
    (tmp_path / "8/cmdline").unlink()
    os.mkfifo(tmp_path / "8/cmdline")
    pod = procfs.kubernetes_process()
    fake_process(tmp_path, 7, comm=b"kubelet")
    assert procfs.kubernetes_process(pod) == pod == (8, b"pause")
    shutil.rmtree(tmp_path / "8")
    assert procfs.kubernetes_process(pod) == (7, b"kubelet")
