"""`5spot init SHEET | kubectl apply -f -` replaces nothing in a cluster, and works without one."""

import json
import os
import socket
import subprocess
from pathlib import Path

import pytest
import yaml

from tests.cli.floors import Floors, on_floors
from tests.cli.running import FIVESPOT, Ended, one_line
from tests.cli.test_init import init
from tests.cli.test_init_existing import HOURS, names
from tests.cli.test_init_nodes import printed
from tests.support.desks import nights, plain_desk

SHEET = "name,address,programs\nlab-1,192.0.2.201,java\nlab-2,192.0.2.202,java\n"
SPREAD = "name,address,namespace\na,192.0.2.201,tokyo\nb,192.0.2.202,default\nc,192.0.2.203,tokyo\n"


def beside(floors: Floors, sheet: str, *flags: str) -> Ended:
    """Run the command with the cluster in the environment, where kubectl finds it, too."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("KUBECONFIG", str(floors.kubeconfig))
        return init(floors.kubeconfig.parent, sheet, *flags)


def into_file(floors: Floors, sheet: str, *flags: str) -> Ended:
    """Run the command as a process, with `> fleet.yaml`."""
    path, env = floors.kubeconfig.with_name("fleet.yaml"), os.environ | {"KUBECONFIG": str(floors.kubeconfig)}
    command = [*FIVESPOT, "init", "-", "--cluster", "night", *flags]
    with path.open("w") as file:
        done = subprocess.run(
            command, input=sheet, stdout=file, stderr=subprocess.PIPE, env=env, text=True, check=False
        )
    return Ended(done.returncode, path.read_text(), done.stderr)


@pytest.mark.quick(0)
@on_floors
def test_next_version_of_a_file_is_whole_and_names_what_it_replaces(floors: Floors) -> None:
    folder, tokyo = floors.kubeconfig.parent, "--timezone=Asia/Tokyo"
    for body in printed(init(folder, f"{SHEET}lab-3,192.0.2.203,java\n")):
        floors.add("default", body)
    assert "Warning" not in into_file(floors, SHEET).err
    edited = SHEET.replace("201,java", "201,steam") + "renamed,192.0.2.203,java\n"
    ended = into_file(floors, edited, tokyo)
    assert (ended.status, ended.out) == (0, init(folder, edited, tokyo).out)
    assert one_line(ended.err, "Warning: an apply replaces spec.killIfCommands", "default/lab-1")
    assert one_line(ended.err, "Warning: an apply replaces spec.timezone", HOURS)
    assert one_line(ended.err, "Warning: ", "also decides for ScheduledMachine default/lab-3;")
    assert one_line(ended.err, "Warning: ", "another machine already", "default/lab-3")
    assert "lab-2" not in ended.err


@pytest.mark.quick(0)
@on_floors
def test_file_of_another_fleet_replaces_nothing(floors: Floors) -> None:
    floors.add("default", nights(name=HOURS, timezone="America/New_York"))
    floors.add("default", plain_desk("lab-1"))
    assert names(into_file(floors, SHEET)) == ["lab-2"]
    for body in printed(into_file(floors, SHEET, "--timezone=Asia/Tokyo")):
        floors.add("default", body)
    assert names(into_file(floors, SHEET, "--timezone=Asia/Tokyo"))[0] == f"{HOURS}-asia-tokyo"


@on_floors
def test_sheet_keeps_the_stored_schedule(floors: Floors) -> None:
    floors.add("default", nights(name=HOURS, timezone="America/New_York"))
    ended = beside(floors, SHEET)
    assert names(ended) == ["lab-1", "lab-2"]
    assert one_line(ended.err, "Warning: the printed machines follow", "America/New_York", "--schedule")
    assert one_line(ended.err, "Warning: ", "--prune", "--overwrite")
    assert ended.out.startswith("# Incomplete")
    assert "nights and weekends" not in ended.err
    assert len(json.loads(beside(floors, SHEET, "-ojson").out)["items"]) == 2
    for flags, name in {
        "--overwrite": HOURS,
        "--timezone=Asia/Tokyo": f"{HOURS}-asia-tokyo",
        "--timezone=Asia/Tokyo --schedule=lab": "lab",
    }.items():
        schedule, *machines = printed(ended := beside(floors, SHEET, *flags.split()))
        assert {schedule["metadata"]["name"], *(it["spec"]["schedule"]["name"] for it in machines)} == {name}
        assert "Warning" not in ended.err


@pytest.mark.quick(0)
@on_floors
def test_sheet_keeps_stored_machines_and_their_hosts(floors: Floors) -> None:
    offline = init(floors.kubeconfig.parent, SHEET)
    for body in printed(offline):
        floors.add("default", body)
    floors.add("default", plain_desk("plain"))
    assert beside(floors, SHEET).out == offline.out
    for old, new, said in (
        ("201,java", "201,steam", "differs in spec.killIfCommands"),
        ("lab-1", "other", "the host of other has ScheduledMachine default/lab-1"),
        ("lab-1", "plain", "default/plain exists"),
    ):
        ended = beside(floors, SHEET.replace(old, new))
        assert names(ended) == [HOURS, "lab-2"]
        assert one_line(ended.err, "Warning: left out", said)
    moved = beside(floors, SHEET, "-n", "tokyo")
    assert (moved.status, moved.out, "default/lab-2" in moved.err) == (1, "", True)


@pytest.mark.quick(0)
@on_floors
def test_each_namespace_is_compared_by_itself(floors: Floors) -> None:
    floors.add("default", nights(name=HOURS))
    assert names(beside(floors, SPREAD)) == [HOURS, "a", "b", "c"]
    floors.server.authorizer = lambda _, asked: asked.namespace == "default"
    ended = beside(floors, SPREAD)
    assert names(ended) == [HOURS, "a", "b", "c"]
    assert "Warning: the namespace tokyo could not be read" in ended.err
    named = beside(floors, SPREAD, "--kubeconfig", str(floors.kubeconfig))
    assert (named.status, named.out, "--overwrite" in named.err) == (1, "", True)


@pytest.mark.quick(0)
@pytest.mark.parametrize("listens", [False, pytest.param(True, marks=pytest.mark.ci(0))])
def test_dead_cluster_keeps_the_output(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, listens: bool
) -> None:
    offline = init(tmp_path, SHEET)
    assert "Warning" not in offline.err
    with socket.socket() as dead:
        dead.bind(("127.0.0.1", 0))
        if listens:
            dead.listen()
        config = {
            "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "c"}}],
            "clusters": [{"name": "c", "cluster": {"server": f"http://127.0.0.1:{dead.getsockname()[1]}"}}],
        }
        (tmp_path / "config").write_text(yaml.safe_dump(config))
        monkeypatch.setenv("KUBECONFIG", str(tmp_path / "config"))
        ended = init(tmp_path, SHEET)
    assert (ended.status, ended.out) == (0, offline.out)
    assert ended.err.startswith("Warning: the cluster could not be read")
    assert ("no answer within" if listens else "127.0.0.1") in ended.err
