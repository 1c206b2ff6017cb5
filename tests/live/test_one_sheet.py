"""The sheet of several sites and the freeze of docs/fleet.md, with a real API server and controller.

The Nodes have no kubelets and no agents, so the machines get no trigger.
"""

import json
import re
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from fivespot.core import names
from tests.cli.running import manifests
from tests.docs import sections
from tests.live.product import Process
from tests.live.trial_cluster import TRIAL, Trial, trial
from tests.support.controlplane.waiting import wait_until

__all__ = ["trial"]

pytestmark = pytest.mark.ci(0)

SECTION = ("fleet.md", "A host that says no")
HOSTS = ("waw-1", "mtl-1", "render-1")


def edit(trial: Trial, old: str, new: str, file: str = "desks.csv") -> None:
    path = trial.folder / file
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


def hours_around_now(zone: str) -> str:
    now = datetime.now(ZoneInfo(zone))
    return "-".join(f"{now + timedelta(hours=hours):%I:%M%p}" for hours in (-1, 2))


def apply(trial: Trial, section: str = SECTION[1], flags: str = "") -> str:
    """Type the section's `init` without its trigger, and apply; return the remarks."""
    init = sections.command("fleet.md", section, "5spot init").replace(" --on-unlock", "")
    trial.type(f"{init} 2>notes", f"kubectl apply {flags} -f fleet.yaml")
    return (trial.folder / "notes").read_text()


def wait_for_open(trial: Trial, *hosts: str, off: tuple[str, ...] = ()) -> None:
    """Wait until these Nodes are open, the other Nodes of machines are closed, and `off` are disabled."""

    def is_reached() -> bool:
        machines = json.loads(trial.plane.kubectl("get", "sm", "-o", "json"))["items"]
        found = {}
        for machine in machines:
            name = machine["metadata"]["name"]
            is_closed = names.CLOSED_TAINT in str(trial.plane.get("node", name)["spec"])
            found[name] = (machine.get("status", {}).get("phase"), is_closed)
        wanted = dict.fromkeys(found, ("Inactive", True)) | dict.fromkeys(off, ("Disabled", True))
        return found == wanted | dict.fromkeys(hosts, ("Active", False))

    wait_until(is_reached, seconds=120, what=f"only {hosts} are open", every=0.5)


def test_hosts_of_one_sheet_open_at_their_own_hours(trial: Trial) -> None:
    status = {"conditions": [{"type": "Ready", "status": "True"}]}
    nodes = ({"apiVersion": "v1", "kind": "Node", "metadata": {"name": it}, "status": status} for it in HOSTS)
    trial.plane.kubectl("create", "-f", "-", input=manifests(*nodes))
    trial.plane.kubectl("taint", "node", *HOSTS, "node.kubernetes.io/not-ready-")
    trial.type(TRIAL)
    trial.plane.wait_for_definitions()
    (sheet,) = sections.blocks(*SECTION, "csv")
    (trial.folder / "desks.csv").write_text(sheet)
    (trial.folder / "freeze.yaml").write_text(*sections.blocks("fleet.md", "Add a freeze", "yaml"))
    # Both owners have the same local hours, which are now in Montreal, and over in Warsaw.
    hours = hours_around_now("America/Toronto")
    edit(trial, "9:00-18:00,Mon-Thu", f"{hours},daily")
    edit(trial, "9am-6pm,", f"{hours},daily")
    run = ("bash", "-c", "exec 5spot controller run --with-providers")
    controller = Process(run, trial.folder / "controller.log", trial.environment)
    controller.start()
    try:
        trial.type(apply(trial).splitlines()[-1])
        wait_for_open(trial, "waw-1", "render-1")
        assert names.CONSENT_LABEL not in trial.plane.get("node", "mtl-1")["metadata"].get("labels", {})
        edit(trial, "Toronto,No", "Toronto,Yes")
        trial.type(apply(trial).splitlines()[-1])
        wait_for_open(trial, "waw-1", "render-1")

        edit(trial, f"mtl-1,{hours}", f"mtl-1,{hours_around_now('Europe/Warsaw')}")
        (delete,) = re.findall("`(kubectl delete .*)`", apply(trial))
        trial.type(delete)
        wait_for_open(trial, *HOSTS)

        for flags in ("", "--server-side --force-conflicts", "--server-side"):
            edit(trial, "Toronto,Yes", "Toronto,No")
            for _ in range(2):
                apply(trial, flags=flags)
                wait_for_open(trial, "waw-1", "render-1", off=("mtl-1",))
            edit(trial, "Toronto,No", "Toronto,Yes")
            apply(trial, flags=flags)
            wait_for_open(trial, *HOSTS)

        trial.type("""kubectl patch sm waw-1 --type=merge -p '{"spec":{"enabled":false}}'""")
        for old, new in (("waw-1", "#waw-1"), ("#waw-1", "waw-1")):
            edit(trial, old, new)
            apply(trial, flags="--server-side")
            assert trial.plane.get("sm", "waw-1")["spec"]["enabled"] is False
        edit(trial, "waw-1", "#waw-1")
        trial.type("kubectl delete sm waw-1")
        assert names.CLOSED_TAINT in str(trial.plane.get("node", "waw-1")["spec"])

        today = datetime.now(UTC).date()
        edit(trial, "2027-12-20/2028-01-03", f"{today}/{today + timedelta(days=2)}", "freeze.yaml")
        apply(trial, "Add a freeze")
        wait_for_open(trial)
        assert trial.plane.get("sm", "waw-1") is None
    finally:
        controller.stop()
