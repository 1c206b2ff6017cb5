"""Run the agent on the real process connector, in real namespaces and with real programs."""

import os
import shutil
import signal
import subprocess
import sys
import threading
import urllib.request
import zipfile
from contextlib import ExitStack
from pathlib import Path
from uuid import uuid4

import psutil
import pytest

from tests.adapters.node.started import program, running, script, unique
from tests.agent.running import agent
from tests.live.detection import busy_machine, reported
from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.waiting import wait_until

pytestmark = pytest.mark.skipif(os.getuid() != 0, reason="the process connector and namespaces need root")


def config(folder: Path, *names: str) -> Path:
    path = folder / "reclaim.toml"
    path.write_text(f"match_commands = {list(names)}\n")
    return path


def wait_until_asleep(pids: list[int]) -> None:
    """Wait until these programs sleep. Until then, the kernel may not have sent the events of their starts.

    It sends them in no order between cores, and after `Popen` has returned.
    """
    asleep = psutil.STATUS_SLEEPING
    wait_until(lambda: all(psutil.Process(pid).status() == asleep for pid in pids), seconds=10, what=asleep)


@pytest.mark.ci(0)
def test_each_of_a_thousand_programs_is_reported_once(tmp_path: Path) -> None:
    """Each program runs until it is reported.

    `tests/bench/test_agent.py` has programs that end after a millisecond.
    """
    name, last = unique(), unique()
    path, other = program(tmp_path, name), program(tmp_path, unique())
    with agent(config(tmp_path, name, last)) as watching, busy_machine(other), ExitStack() as programs:
        watching.expect("detector netlink")
        pids = [programs.enter_context(running([path, "600"])) for _ in range(1000)]
        wait_until_asleep(pids)
        programs.enter_context(running([program(tmp_path, last), "600"]))
        found = [line["pid"] for line in reported(watching, last)]
    assert sorted(found) == sorted(pids)


def test_exception_spares_programs_that_end_unread(tmp_path: Path) -> None:
    name, last, listed = unique(), unique(), tmp_path / "reclaim.toml"
    path = program(tmp_path, name)
    listed.write_text(f'programs = ["{name}", "except:exact:{name} 0", "{last}"]\n')
    with agent(listed) as watching, ExitStack() as programs:
        watching.expect("detector netlink")
        watching.process.send_signal(signal.SIGSTOP)
        programs.callback(watching.process.send_signal, signal.SIGCONT)
        for _ in range(5):
            ended = programs.enter_context(subprocess.Popen([path, "0"]))
            os.waitid(os.P_PID, ended.pid, os.WEXITED | os.WNOWAIT)
        real = programs.enter_context(running([path, "600"]))
        wait_until_asleep([real])
        watching.process.send_signal(signal.SIGCONT)
        assert watching.expect(f"{name} runs")["pid"] == real
        programs.enter_context(running([program(tmp_path, last), "600"]))
        assert reported(watching, last) == []


def test_new_agent_reports_a_program_that_runs_already(tmp_path: Path) -> None:
    """A restarted agent reports what its killed predecessor missed."""
    name = unique()
    with running([program(tmp_path, name), "60"]) as pid, agent(config(tmp_path, name)) as watching:
        assert watching.expect(f"{name} runs")["pid"] == pid


@pytest.mark.ci(0)
def test_lost_events_lead_to_a_scan(tmp_path: Path) -> None:
    """The agent has no regular scans, which would find the program, too."""
    first, name = unique(), unique()
    unscanned = (
        "from fivespot.core.agent.rules import scans; scans._SCAN_INTERVAL = 1e9; "
        "from fivespot.agent.main import main; main()"
    )
    with (
        running([program(tmp_path, first), "600"]),
        agent(config(tmp_path, first, name), program=(sys.executable, "-c", unscanned)) as watching,
    ):
        # The first scan has begun. It reads only processes that were there at its beginning.
        watching.expect(f"{first} runs")
        watching.process.send_signal(signal.SIGSTOP)
        for _ in range(30_000):  # each thread causes two events
            thread = threading.Thread(target=int)
            thread.start()
            thread.join()
        with running([program(tmp_path, name), "60"]) as pid:
            watching.process.send_signal(signal.SIGCONT)
            watching.expect("the kernel dropped events")
            assert watching.expect(f"{name} runs")["pid"] == pid


@pytest.mark.parametrize("detector", ["netlink", "pyroute2", "poll"])
def test_each_detector_reports_the_same_programs(tmp_path: Path, detector: str) -> None:
    started, scripted, replacing = unique(), unique(), unique()
    shell = tmp_path / "shell"
    shell.write_text(f"read line\nexec '{os.fsdecode(program(tmp_path, replacing))}' 60\n")
    with (
        agent(config(tmp_path, started, scripted, replacing), "--detector", detector) as watching,
        subprocess.Popen(["sh", shell], stdin=subprocess.PIPE) as changing,
    ):
        watching.expect(f"detector {detector}")
        with running([program(tmp_path, started), "60"]), running([script(tmp_path, scripted)]):
            found = {watching.expect(" runs")["message"] for _ in range(2)}
        assert changing.stdin is not None
        changing.stdin.write(b"\n")
        changing.stdin.flush()
        assert watching.expect(f"{replacing} runs")["pid"] == changing.pid
        changing.kill()
    assert found == {f"{started} runs", f"{scripted} runs"}


@pytest.mark.parametrize(
    ("inside", "reason"),
    [
        (("unshare", "--net"), "only in the network namespace of the host"),
        (("unshare", "--pid", "--fork", "--kill-child", "--mount-proc"), "the pid namespace of the host"),
        (("unshare", "--user", "--map-root-user"), "needs CAP_NET_ADMIN"),
        (("setpriv", "--bounding-set", "-net_admin"), "needs CAP_NET_ADMIN"),
    ],
)
def test_agent_polls_where_the_connector_does_not_work(
    tmp_path: Path, inside: tuple[str, ...], reason: str
) -> None:
    with agent(config(tmp_path, unique()), inside=inside) as watching:
        assert reason in watching.expect("detector poll")["message"]


def test_detector_and_reason_are_in_metrics_and_readiness(tmp_path: Path) -> None:
    (port,) = free_ports(1)
    name = unique()
    with (
        agent(
            config(tmp_path, name),
            "--metrics-port",
            str(port),
            inside=("setpriv", "--bounding-set", "-net_admin"),
        ) as watching,
        running([program(tmp_path, name), "60"]),
    ):
        watching.expect(f"{name} runs")
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as answer:
            metrics = answer.read().decode()
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/readyz") as answer:
            assert "detector poll: the process connector needs CAP_NET_ADMIN" in answer.read().decode()
    assert 'detector="poll",reason="the process connector needs CAP_NET_ADMIN' in metrics
    assert "\nfivespot_agent_matches_total 1\n" in metrics


def test_hidden_processes_are_reported(tmp_path: Path) -> None:
    mounting = 'mount -t proc -o hidepid=2 proc /proc && exec "$@"'
    unprivileged = (
        "setpriv",
        "--reuid=65534",
        "--regid=65534",  # proc hides nothing from group 0
        "--clear-groups",
        "--inh-caps=+dac_override",
        "--ambient-caps=+dac_override",
    )
    inside = ("unshare", "--mount", "sh", "-c", mounting, "sh", *unprivileged)
    with agent(config(tmp_path, unique()), inside=inside) as watching:
        assert watching.expect("hides the processes of other users")["level"] == "error"


def test_only_the_owners_programs_match(tmp_path: Path) -> None:
    """Each program has its own pattern. Programs that must not match are started first."""
    names = {
        kind: unique() for kind in ("grep", "tail", "pod", "blank", "env", "timeout", "container", "java")
    }
    path = {kind: program(tmp_path, name) for kind, name in names.items()}
    odd_name = program(tmp_path, b"\xff " + names["blank"].encode())
    # The agent recognises a pod by the name of its cgroup.
    hierarchy = Path("/sys/fs/cgroup/pids")
    group = (hierarchy if hierarchy.exists() else hierarchy.parent) / f"pod{uuid4()}"
    enter_pod = f'mkdir {group} && echo $$ >{group}/cgroup.procs && exec "$0" 60'
    misses = (
        ["sh", "-c", enter_pod, path["pod"]],
        ["grep", names["grep"], "-"],
        ["tail", "-f", path["tail"]],
    )
    hits = {
        "blank": [odd_name, "60"],
        "env": ["env", "A=1", path["env"], "60"],
        "timeout": ["timeout", "60", path["timeout"], "60"],
        "container": ["unshare", "--pid", "--fork", "--mount-proc", "--uts", path["container"], "60"],
    }
    if java := shutil.which("java"):
        jar = tmp_path / f"{names['java']}.jar"
        with zipfile.ZipFile(jar, "w") as archive:
            archive.writestr("META-INF/MANIFEST.MF", "Main-Class: Main\n")
        # The debugger stops Java before it loads the class, which does not exist.
        debug = "-agentlib:jdwp=transport=dt_socket,server=y,suspend=y,address=127.0.0.1:0"
        hits["java"] = [java, debug, "-jar", jar]
    try:
        with agent(config(tmp_path, *names.values())) as watching, ExitStack() as programs:
            watching.expect("detector netlink")
            for command in (*misses, *hits.values()):
                programs.enter_context(running(command))
            found = {watching.expect(" runs")["message"] for _ in hits}
    finally:
        group.rmdir()
    assert found == {f"{names[kind]} runs" for kind in hits}


@pytest.mark.skipif(not Path("/sys/fs/cgroup/cpuset").exists(), reason="this machine has no cgroup v1")
def test_short_programs_of_a_pod_never_match(tmp_path: Path) -> None:
    """Their parent is outside the pod, like that of a probe. They are zombies until the end."""
    name, last = unique(), unique()
    path, group = program(tmp_path, name), Path(f"/sys/fs/cgroup/cpuset/pod{uuid4()}")
    with ExitStack() as stack:
        group.mkdir()
        stack.callback(group.rmdir)
        for file in ("cpuset.cpus", "cpuset.mems"):
            (group / file).write_text((group.parent / file).read_text())
        watching = stack.enter_context(agent(config(tmp_path, name, last)))
        watching.expect("detector netlink")
        enter_pod = f'echo $$ >{group}/cgroup.procs && exec "$0" 0'
        for _ in range(200):
            process = stack.enter_context(subprocess.Popen(["sh", "-c", enter_pod, path]))
            os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        stack.enter_context(running([program(tmp_path, last), "600"]))
        assert reported(watching, last) == []


def test_agent_keeps_its_name(tmp_path: Path) -> None:
    with agent(config(tmp_path, unique())) as watching:
        watching.expect("detector netlink")
        assert Path(f"/proc/{watching.process.pid}/comm").read_text() == "5spot-agent\n"


def test_rename_after_the_exec_needs_no_scan(tmp_path: Path) -> None:
    """Wine does so. This process then ends, and a scan takes no zombie."""
    name, last = unique(), unique()
    marker = program(tmp_path, last)
    command = ["sh", "-c", f"read line; printf {name} >/proc/self/comm"]
    with agent(config(tmp_path, name, last)) as watching:
        watching.expect("detector netlink")
        with subprocess.Popen(command, stdin=subprocess.PIPE) as process, running([marker, "60"]):
            watching.expect(f"{last} runs")
            process.stdin.close()
            assert watching.expect(f"{name} runs")["pid"] == process.pid
