"""docs/everyday.md, typed for the installed wheel, with 30 Nodes and the controller as a systemd service.

The Nodes have no kubelets and no agents. Ansible only lists its hosts: test_ansible.py runs the playbook.
"""

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, date, datetime, timedelta
from pathlib import Path
from typing import Any

import attrs
import pytest

from fivespot.core import names
from tests.docs import pages, sections
from tests.live.product import ROOT
from tests.live.trial_cluster import TRIAL, Trial, check_metrics, server, trial
from tests.support.controlplane.waiting import wait_until
from tests.support.nodeagent.systemd_host import SystemdHost

pytestmark = pytest.mark.ci(0)


__all__ = ["server", "trial"]

PAGE = "everyday.md"
DESKS = [f"desk-{number:02}" for number in range(1, 31)]
ROOM = DESKS[::2]
TODAY = datetime.now(UTC).date()
MONDAY = TODAY + timedelta(days=14 - TODAY.weekday())
"""Of the exam week."""
RENEWED = ("overrides", "validThrough", names.CALENDAR_DAYS, names.CALENDAR_SOURCE, names.CALENDAR_ANNOTATION)


@attrs.frozen
class Lab:
    """The administrator's shell, and the page's files in its folder."""

    trial: Trial
    ansible: Path

    def add_nodes(self, nodes: list[str]) -> None:
        status = {"conditions": [{"type": "Ready", "status": "True"}]}
        items = [
            {"apiVersion": "v1", "kind": "Node", "metadata": {"name": it}, "status": status} for it in nodes
        ]
        self.trial.plane.kubectl(
            "create", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
        )

    def edit(self, file: str, old: str, new: str) -> None:
        path = self.trial.folder / file
        assert old in path.read_text()
        path.write_text(path.read_text().replace(old, new, 1))

    def type(self, task: str, replaced: dict[str, str] | None = None) -> list[str]:
        """Type the commands of a task, and return what each has printed."""
        lines = sections.commands(PAGE, task)
        assert len(lines) <= 3
        printed = []
        for line in lines:
            typed = line.partition(" # ")[0]
            for old, new in (replaced or {}).items():
                typed = typed.replace(old, new)
            if typed.startswith("5spot diff"):
                typed += " || test $? = 1"
            if typed.startswith("ansible-playbook"):
                typed = f"LC_ALL=C.UTF-8 {self.ansible}/{typed} --list-hosts </dev/null"
            printed.append(self.trial.type(typed))
        return printed

    def state(self) -> dict[str, Any]:
        """Return what people have written to the cluster, by `name: field`."""
        found = {}
        for each in json.loads(
            self.trial.plane.kubectl("get", "sm,tbss,compositespotschedules,nodes", "-o", "json")
        )["items"]:
            meta = each["metadata"]
            if each["kind"] == "Node":
                found[f"node/{meta['name']}: consent"] = meta.get("labels", {}).get(names.CONSENT_LABEL)
                continue
            written = {
                **each["spec"],
                "uid": meta["uid"],
                **meta.get("labels", {}),
                **meta.get("annotations", {}),
            }
            written.pop(names.LAST_APPLIED, None)
            found |= {f"{meta['name']}: {field}": value for field, value in written.items()}
        return found

    @contextmanager
    def changes(self, *fields: str, new: tuple[str, ...] = ()) -> Iterator[None]:
        """Check that the block changes exactly these fields, and creates exactly these objects."""
        before = self.state()
        yield
        after = self.state()
        changed = {key for key in before.keys() | after.keys() if before.get(key) != after.get(key)}
        created = {key.partition(":")[0] for key in after.keys() - before.keys() if key.endswith(": uid")}
        assert created == set(new)
        assert {key for key in changed if key.partition(":")[0] not in created} == set(fields)

    def is_offered(self, name: str, day: date, time: str) -> bool:
        export = "kubectl get fivespot -o yaml"
        said = self.trial.type(f"{export} | 5spot explain {name} -f - --at {day}T{time}")
        return f"/{self.followed(name)}: Active" in said

    def followed(self, name: str) -> str:
        return self.trial.plane.get("sm", name)["spec"]["schedule"]["name"]

    def apply(self) -> None:
        self.trial.type("sh fleet.sh | kubectl apply -f -")

    def export(self, file: str, *events: tuple[str, ...]) -> None:
        lines = (line for it in events for line in ("BEGIN:VEVENT", f"UID:{it[0][-15:]}", *it, "END:VEVENT"))
        (self.trial.folder / file).write_text("\n".join(("BEGIN:VCALENDAR", *lines, "END:VCALENDAR", "")))


def classes(first: date) -> list[tuple[str, ...]]:
    """Return ten weekly classes in each of two rooms: from 19:00 to 21:00 in A101, and at 14:00 in A102."""
    rule = ("DURATION:PT2H", "RRULE:FREQ=WEEKLY;COUNT=10")
    start = f"DTSTART;TZID=Europe/Berlin:{first:%Y%m%d}"
    return [(f"{start}T190000", *rule, "LOCATION:A101"), (f"{start}T140000", *rule, "LOCATION:A102")]


def first_day(lab: Lab) -> None:
    """Write the page's files for 30 hosts, and apply them. One host gets a kill switch."""
    text, folder = (ROOT / "docs" / PAGE).read_text(), lab.trial.folder
    rows = [f"{name},{'a101,,a101' if name in ROOM else 'b202,9:00-17:30,'},\n" for name in DESKS[2:]]
    (folder / "lab.csv").write_text("".join([*pages.blocks(text, "csv"), *rows]))
    (folder / "fleet.sh").write_text(*pages.blocks(text, "sh"))
    lab.add_nodes(DESKS)
    lab.trial.type(TRIAL)
    lab.trial.plane.wait_for_definitions()
    lab.trial.type(*sections.commands("installing.md", "As a systemd service", without="pip install"))
    lab.export("spring.ics", *classes(MONDAY - timedelta(weeks=2)))
    lab.type("Follow a timetable")
    lab.trial.type("sh fleet.sh 2>advice >/dev/null", "tail -n 1 advice | sh")
    lab.trial.type("5spot kill-switch desk-05")
    offered = [lab.is_offered("desk-01", MONDAY, time) for time in ("14:30", "18:40", "18:50", "21:00")]
    assert offered == [True, True, False, True]


def the_term(lab: Lab) -> None:
    """Import the next term, add exams and days off, and move hosts; all without --overwrite."""
    summer = MONDAY + timedelta(weeks=10)
    assert not lab.is_offered("desk-01", summer, "10:00")
    lab.export("summer.ics", *classes(summer))
    with lab.changes(*(f"a101: {it}" for it in RENEWED)):
        lab.type("Next term")
    days = [(summer, "10:00"), (summer, "20:00"), (MONDAY, "20:00")]
    assert [lab.is_offered("desk-01", *it) for it in days] == [True, False, False]

    lab.export("exams.ics", (f"DTSTART;VALUE=DATE:{MONDAY:%Y%m%d}", "DURATION:P5D"))
    sheet = lab.trial.folder / "lab.csv"
    sheet.write_text(sheet.read_text().replace(",,a101,", ",,a101; no-exam,"))
    with lab.changes(*(f"{name}: schedule" for name in ROOM), new=("no-exam", "a101-and-no-exam")):
        lab.type("An exam week", {"--years 2027": f"--years {TODAY.year}-{TODAY.year + 1}"})
    offered = [lab.is_offered("desk-01", MONDAY + timedelta(days=days), "14:00") for days in (-1, 0, 1, 5)]
    assert offered == [True, False, False, True]

    other_room = sections.command(PAGE, "Next term", "calendar").replace("101", "102")
    lab.trial.type(other_room)
    lab.edit("lab.csv", "desk-01,a101,,a101; no-exam", "desk-01,a101,,a102")
    lab.edit("lab.csv", "desk-02,b202,9:00-17:30,", "desk-02,b202,,a101; no-exam")
    with lab.changes("desk-01: schedule", "desk-02: schedule", new=("a102",)):
        lab.apply()

    lab.edit("fleet.sh", "--on-unlock", f"--on-unlock --days-off {MONDAY}")
    lab.apply()
    assert [lab.is_offered("desk-04", MONDAY + timedelta(days=it), "12:00") for it in (0, 1)] == [True, False]


def test_each_task_changes_only_what_it_is_for(trial: Trial, server: SystemdHost, tools: Path) -> None:
    lab = Lab(trial, tools.parents[1] / "ansible/bin")
    first_day(lab)
    port = check_metrics(trial, server)

    lab.edit("fleet.sh", "MATLAB", "MATLAB --program rstudio")
    with lab.changes(*(f"{name}: killIfCommands" for name in DESKS)):
        assert "rstudio" in lab.type("Change killIfCommands")[1]
    assert lab.state()["desk-01: killIfCommands"] == ["MATLAB", "rstudio", "blender"]

    with lab.changes(*(f"{name}: {names.OVERRIDE}" for name in ROOM)):
        assert "15 machines" in lab.type("Select hosts by label")[0]

    lab.add_nodes(["desk-31"])
    lab.edit("lab.csv", "desk-30,", "desk-31,b202,9:00-17:30,,\ndesk-30,")
    with lab.changes("node/desk-31: consent", new=("desk-31",)):
        assert "hosts (1):" in lab.type("Add or remove a host")[-1]

    the_term(lab)

    wait_until(
        lambda: "desk-31" in trial.type("5spot history"),
        seconds=60,
        what="the new host has a record",
        every=1,
    )
    with lab.changes():
        last_night, _ = lab.type("Usage reports")
        log, metrics = lab.type(
            "Logs and metrics", {"http://localhost:9580": f"--noproxy '*' http://127.0.0.1:{port}"}
        )
        *_, hosts = lab.type("Install or upgrade all agents")
    assert set(re.findall(r"desk-\d+", last_night)) == {*DESKS, "desk-31"}
    assert ("leading" in log, "fivespot_machines" in metrics, "hosts (31):" in hosts) == (True, True, True)
    assert lab.state()["desk-05: killSwitch"] is True
