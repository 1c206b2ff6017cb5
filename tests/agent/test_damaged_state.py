"""No damaged state file stops a service, or the restoring of the host's settings."""

import asyncio
import json
import os
import shutil
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from fivespot.adapters.node.loan_file import LoanFile
from fivespot.adapters.node.memory import MemoryLimits
from fivespot.adapters.node.originals import Originals
from fivespot.adapters.node.shared_state import read_own_pods, read_shortage
from fivespot.adapters.node.state_files import DAMAGE_LOG
from fivespot.adapters.node.sysctls import Sysctls
from fivespot.adapters.node.waiting import WaitingFile, read_keep, write_keep
from fivespot.adapters.node.weights import Weights, is_owner_first_in_force
from fivespot.agent.config.node_list import read_copy
from fivespot.core.agent.owner.keeping import Keep
from fivespot.core.agent.resources.own_pods import OwnPods
from fivespot.core.errors import FivespotError
from fivespot.core.names import AGENT_CONFIG_ANNOTATION
from tests.adapters.node.cgroup_weights import GROUPS, V2, mounted
from tests.agent.asking import MORNING, ask
from tests.agent.nodes import Scene, run
from tests.agent.running import AGENT
from tests.agent.stepped import SteppedAgent


def _huge(path: Path) -> None:
    path.touch()
    os.truncate(path, 2**40)


DAMAGES: dict[str, Callable[[Path], object]] = {
    "empty": Path.touch,
    "cut": lambda it: it.write_text('[["pods", "kubep'),
    "binary": lambda it: it.write_bytes(bytes(range(255, -1, -1))),
    "null": lambda it: it.write_text("null"),
    "numbers": lambda it: it.write_text("[1, 2]"),
    "object": lambda it: it.write_text('{"a": 1}'),
    "nested": lambda it: it.write_text("[" * 10000),
    "huge": _huge,
    "folder": Path.mkdir,
    "full folder": lambda it: (it / "notes").mkdir(parents=True),
    "FIFO": os.mkfifo,
    "unreadable": lambda it: it.symlink_to(it),
    "device": lambda it: it.symlink_to("/dev/zero"),
}
READERS: dict[str, Callable[[Path], object]] = {
    "agent.waiting": lambda it: WaitingFile(it, "here").read(),
    "agent.loan": lambda it: LoanFile(it, "here").read(),
    "kept-until": lambda it: read_keep(it.parent),
    "kept-until.json": lambda it: read_keep(it.parent),
    "reclaim.toml": read_copy,
    "own-pods.json": lambda it: read_own_pods(it) != OwnPods(),
    "originals.json": lambda it: Originals(it).values,
    "sysctls.json": lambda it: Sysctls(it.parent, it.parent).restore(pods_run=False),
}
OF_OWNER_FIRST = (
    *("originals.json", "memory.json", "swap.json", "sysctls.json"),
    *("own-pods.json", "memory-shortage", "in-force", "no-memory-limit"),
)
MATCH = {"reason": "r", "executable": "", "at": "2026-03-02T09:00:00+00:00", "uptime": 5.0, "uid": None}
KEEP = {"until": "2026-03-02T09:00:00Z", "seconds": 5.0, "uptime": None, "node_uid": "n", "boot_id": ""}
WRONG_VALUES = [
    *(
        ("agent.waiting", {"scope": "here", "matches": [MATCH | it]})
        for it in ({"reason": 1}, {"at": "2026-03-02T09:00:00"}, {"uptime": "x"}, {"uid": []})
    ),
    *(
        ("kept-until.json", KEEP | it)
        for it in ({"seconds": 1e999}, {"until": "9999-12-31T23:59:59Z"}, {"node_uid": 1}, {"authors": [1]})
    ),
    ("own-pods.json", {"uids": [1, "a"], "closed": True}),
    *(("originals.json", [["pods", it, "cpu.weight", 1]]) for it in (1, "\0", "../x", "/etc", "x" * 999)),
    ("originals.json", [["pods", "kubepods", "cpu.weight", "x"]]),
    ("sysctls.json", [["owner", "kernel", "unknown", 1]]),
]


@pytest.fixture
def log() -> Iterator[list[str]]:
    lines: list[str] = []
    before, DAMAGE_LOG.write = DAMAGE_LOG.write, lines.append
    yield lines
    DAMAGE_LOG.write = before


def damaged(folder: Path, damage: str, *names: str) -> Path:
    (folder := folder / f"{damage} {names[0]}").mkdir()
    for name in names:
        DAMAGES[damage](folder / name)
    return folder


def test_damaged_file_says_nothing_and_is_logged_once(
    tmp_path: Path, log: list[str], subtests: pytest.Subtests
) -> None:
    for name, read in READERS.items():
        for damage in DAMAGES:
            with subtests.test(file=name, damage=damage):
                path = damaged(tmp_path, damage, name) / name
                assert not any([read(path), read(path)])
                assert sum(it.startswith(f"{path} is damaged: ") for it in log) == 1


def test_wrong_values_are_damage(tmp_path: Path, log: list[str], subtests: pytest.Subtests) -> None:
    for number, (name, content) in enumerate(WRONG_VALUES):
        with subtests.test(file=name, content=content):
            (path := tmp_path / str(number) / name).parent.mkdir()
            path.write_text(json.dumps(content))
            assert not READERS[name](path)
            assert log.pop().startswith(f"{path} is damaged")


def test_intact_and_missing_files_are_not_logged(tmp_path: Path, log: list[str]) -> None:
    assert not any(read(tmp_path / name) for name, read in READERS.items())
    for name, content in (
        ("agent.waiting", {"scope": "here", "matches": [MATCH]}),
        ("kept-until.json", KEEP),
    ):
        (tmp_path / name).write_text(json.dumps(content))
        assert READERS[name](tmp_path / name)
    assert log == []


@pytest.mark.usefixtures("log")
def test_one_intact_file_of_a_keep_is_enough(tmp_path: Path) -> None:
    for name in ("kept-until", "kept-until.json"):
        write_keep(tmp_path, Keep(MORNING))
        (tmp_path / name).write_text("\0")
        assert read_keep(tmp_path).until == MORNING


@pytest.mark.usefixtures("log")
@pytest.mark.parametrize("damage", DAMAGES)
def test_damaged_files_are_replaced_and_removed(tmp_path: Path, damage: str) -> None:
    folder = damaged(tmp_path, damage, "kept-until", "kept-until.json")
    write_keep(folder, Keep(MORNING))
    assert bool(read_keep(folder)) is (damage != "full folder")
    write_keep(folder, None)
    assert len(list(folder.rglob("notes"))) == len(list(folder.iterdir())) == 2 * (damage == "full folder")


@pytest.mark.usefixtures("log")
@pytest.mark.parametrize("damage", DAMAGES)
def test_owner_first_works_beside_damaged_files(tmp_path: Path, damage: str) -> None:
    state = damaged(tmp_path, damage, *OF_OWNER_FIRST[1:])
    (state / ".originals.json.new").mkdir()
    mount = mounted(tmp_path, V2)
    assert len(read_shortage(state / "memory-shortage")) < 2**16
    Weights(GROUPS, state, mount).enforce()
    limits = MemoryLimits({}, state, state / "own-pods.json", mount)
    limits.enforce()
    assert is_owner_first_in_force(state) is (damage != "full folder")
    limits.restore()
    Weights({}, state, mount).restore()
    assert ((mount / "kubepods/cpu.weight").read_text(), is_owner_first_in_force(state)) == ("625", False)


@pytest.mark.usefixtures("log")
def test_weight_stays_if_its_original_cannot_be_stored(tmp_path: Path) -> None:
    mount = mounted(tmp_path, V2)
    with pytest.raises(FivespotError, match="delete the folder"):
        Weights(GROUPS, damaged(tmp_path, "full folder", "originals.json"), mount).enforce()
    assert (mount / "kubepods/cpu.weight").read_text() == "625"


def test_intact_rows_of_a_cut_file_are_restored(tmp_path: Path, log: list[str]) -> None:
    mount = mounted(tmp_path, V2 | {"kubepods/cpu.weight": ("1", "")})
    (tmp_path / "originals.json").write_text('[["pods", "kubepods", "cpu.weight", 625], ["owner", "ow')
    Weights({}, tmp_path, mount).restore()
    assert (mount / "kubepods/cpu.weight").read_text() == "625"
    assert ["cannot be restored; a reboot resets them" in it for it in log] == [True]


@pytest.mark.usefixtures("log")
@pytest.mark.parametrize("damage", DAMAGES)
@pytest.mark.quick(1)
def test_restore_command_ends_well(tmp_path: Path, damage: str) -> None:
    state = damaged(tmp_path, damage, *OF_OWNER_FIRST)
    groups = ("--pods-cgroup=5spot-none", "--owner-cgroup=5spot-nobody", f"--sysctl-root={tmp_path}")
    files = (f"--state-dir={state}", f"--own-pods={state}/own-pods.json")
    done = subprocess.run(
        [AGENT, "owner-first", "--restore", *groups, *files], capture_output=True, check=True
    )
    assert done.stderr.count(b" is damaged: ") >= 4


@pytest.mark.quick(1)
@pytest.mark.parametrize("damage", ["FIFO", "full folder", "nested"])
def test_agent_starts_beside_damaged_files(tmp_path: Path, damage: str) -> None:
    async def story(scene: Scene) -> None:
        state = ("reclaim.toml", "kept-until", "kept-until.json", "agent.waiting", *OF_OWNER_FIRST)
        folder = damaged(tmp_path, damage, *state).rename(scene.list_copy.parent)
        scene.change(annotations={AGENT_CONFIG_ANNOTATION: 'match_commands = ["no-such-program"]'})
        socket = folder / "agent.sock"
        with scene.follower("--poll", f"--socket={socket}", f"--owner-first-dir={folder}") as watching:
            assert watching.expect("is damaged")["level"] == "warning"
            await asyncio.to_thread(watching.expect, "read the ScheduledMachine")
            assert (await asyncio.to_thread(ask, "status", socket))[0] == 0

    run(story, tmp_path)


def test_failed_write_loses_no_request(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path / "removed")
    shutil.rmtree(agent.folder)
    agent.keep(MORNING)
    assert (agent.loan.has_undelivered_request, agent.loan.undelivered_keep_end) == (True, MORNING)
    assert agent.log.getvalue().count("warning a restart of the agent") == 2
