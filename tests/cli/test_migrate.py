"""`5spot migrate`: manifests of finos/5-spot v1alpha1 become ones that a cluster accepts, or none does."""

import json
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.adapters.files.kubectl_tables import read, table
from tests.cli.running import line_number, manifests, one_line, process, run, written
from tests.support import builders

HOURS = {"daysOfWeek": ["mon-fri"], "hoursOfDay": ["19-6"], "timezone": "Europe/London"}
OTHER = {
    "apiVersion": "v1",
    "kind": "Secret",
    "metadata": {"name": "ssh"},
    "stringData": {"value": "2026-03-02"},
}


def old(name: str = "desk-7", **schedule: Any) -> dict[str, Any]:
    """Return a machine of v1alpha1, as `kubectl get -o yaml` prints it."""
    made = builders.scheduled_machine(name)
    made["metadata"] = {
        "name": name,
        "namespace": "floor-2",
        "labels": {"floor": "2"},
        "uid": "6e4f",
        "finalizers": ["5spot.finos.org/scheduledmachine"],
        "annotations": {"kubectl.kubernetes.io/last-applied-configuration": "{}"},
    }
    return made | {
        "apiVersion": "5spot.finos.org/v1alpha1",
        "spec": {**made["spec"], "schedule": {**HOURS, **schedule}},
        "status": {"phase": "Active"},
    }


@pytest.mark.quick(0)
def test_each_machine_gets_a_schedule_of_its_name() -> None:
    ended = process("migrate", "-", stdin=manifests(old(enabled=False), OTHER))
    assert (ended.status, ended.err) == (0, "")
    schedule, machine, other = yaml.safe_load_all(ended.out)
    assert schedule == {
        "apiVersion": "spotschedules.5spot.finos.org/v1alpha1",
        "kind": "TimeBasedSpotSchedule",
        "metadata": {"name": "desk-7", "namespace": "floor-2"},
        "spec": HOURS,
    }
    assert machine["apiVersion"] == "5spot.finos.org/v1beta1"
    assert machine["metadata"] == {"name": "desk-7", "namespace": "floor-2", "labels": {"floor": "2"}}
    reference = {"apiVersion": schedule["apiVersion"], "kind": schedule["kind"], "name": "desk-7"}
    assert machine["spec"] == {**old()["spec"], "schedule": reference, "enabled": False}
    assert "status" not in machine
    assert other == OTHER


def test_nothing_is_printed_if_one_field_has_no_equivalent(tmp_path: Path) -> None:
    bad = old("desk-8", cron="0 19 * * 1-5")
    bad["spec"]["kata"] = {"kind": "ConfigMap", "name": "drop-in"}
    path = written(tmp_path, old(), bad)
    ended = run("migrate", path)
    assert (ended.status, ended.out) == (1, "")
    cron = one_line(ended.err, "spec.cron", "unknown field")
    assert cron.startswith(f"{path}:{line_number(path.read_text(), 'cron')}: ")
    one_line(
        ended.err, "spec.kata", "write /etc/k0s/containerd.d/kata.toml with `files` in bootstrapSpec.spec"
    )
    assert "2 problems; nothing was migrated" in ended.err


@pytest.mark.quick(0)
def test_texts_stay_texts_for_kubectl() -> None:
    """An annotation may be the commit `12345e6`, and a namespace may have the name `y`."""
    texts = {f"a{number}": row["yaml"] for number, row in enumerate(table("kubectl_scalars.jsonl"))}
    machine = old()
    machine["metadata"]["annotations"] = texts
    _, migrated = read(process("migrate", "-", stdin=json.dumps(machine)).out)
    assert migrated["metadata"]["annotations"] == texts


def test_commands_name_migrate_for_an_old_manifest(tmp_path: Path, subtests: pytest.Subtests) -> None:
    path, sheet = written(tmp_path, old()), tmp_path / "hosts.csv"
    sheet.write_text("name,address\na,192.0.2.1\n")
    for command in (
        ("lint", path),
        ("simulate", path),
        ("explain", "desk-7", "-f", path),
        ("diff", path, path),
        ("sandbox", path),
        ("calendar", "--check", path),
        ("init", sheet, "--like", path),
    ):
        with subtests.test(command[0]):
            ended = run(*command)
            assert ended.status
            assert "`5spot migrate FILE`" in ended.out + ended.err


def test_machine_with_a_reference_gets_only_the_version(tmp_path: Path) -> None:
    machine = builders.scheduled_machine()
    ended = run("migrate", written(tmp_path, machine | {"apiVersion": "5spot.finos.org/v1alpha1"}))
    assert list(yaml.safe_load_all(ended.out)) == [machine]


def test_lost_fields_are_named(tmp_path: Path) -> None:
    machine = old(enabled=False) | {"killSwitch": True}
    machine["metadata"] |= {"lables": {"a": "b"}, "finalizers": ["example.com/backup"]}
    machine["spec"]["enabled"] = True
    ended = run("migrate", written(tmp_path, machine, old("desk-8")))
    (line,) = ended.err.splitlines()
    assert ended.status == 0
    assert line.startswith("Warning: ScheduledMachine floor-2/desk-7 loses killSwitch, ")
    one_line(line, "metadata.lables", "metadata.finalizers", "spec.enabled")


def test_file_that_loses_comments_is_named(tmp_path: Path) -> None:
    path = written(tmp_path, old(), OTHER | {"stringData": {"script": "#!/bin/sh\n# a value\n"}})
    assert run("migrate", path).err == ""
    path.write_text(f"# ask the desk first\n{path.read_text()}")
    assert str(path) in run("migrate", path).remark("CommentsLeftOut").text
    assert "the comments of <stdin> are left out" in process("migrate", "-", stdin=path.read_text()).err
