"""One sheet of two offices with a shared freeze, as in docs/fleet.md, with a real API server and controller.

The Nodes have no kubelets and no agents.
"""

import json
import re
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from fivespot.core import names
from tests.cli.floors import provider, reference
from tests.cli.running import manifests
from tests.docs import sections
from tests.live.product import Process
from tests.live.trial_cluster import TRIAL, Trial, trial
from tests.support.controlplane.waiting import wait_until

__all__ = ["trial"]

pytestmark = pytest.mark.ci(0)

SECTION = ("fleet.md", "One sheet for the whole fleet")
CLOCK = "TimeBasedSpotSchedule"
HOSTS = ("ldn-1", "ldn-2", "nyc-1")


def write_hours(trial: Trial, *, frozen: bool) -> None:
    """Give both offices the same local hours, which are now in London, and hours away in New York."""
    now = datetime.now(ZoneInfo("Europe/London"))
    hours = {"start": f"{now - timedelta(hours=1):%H:%M}", "end": f"{now + timedelta(hours=1):%H:%M}"}
    today = datetime.now(UTC).date()
    holidays = [f"{today}/{today + timedelta(days=1)}"] if frozen else []
    always = {"days": ["mon-sun"], "start": "00:00", "end": "24:00"}
    bodies = [provider(CLOCK, "no-freeze", windows=[always], holidays=holidays)]
    for office, zone in {"london": "Europe/London", "new-york": "America/New_York"}.items():
        members = [reference(CLOCK, f"{office}-hours"), reference(CLOCK, "no-freeze")]
        bodies.append(provider(CLOCK, f"{office}-hours", timezone=zone, windows=[always | hours]))
        bodies.append(provider("CompositeSpotSchedule", office, allOf=members))
    (trial.folder / "hours.yaml").write_text(manifests(*bodies))


def apply(trial: Trial, old: str = "", new: str = "") -> str:
    """Edit the sheet, type the manual's `init` without its agent, and apply; return the notes."""
    sheet = trial.folder / "desks.csv"
    sheet.write_text(sheet.read_text().replace(old, new))
    init = sections.commands(*SECTION)[0].replace(" --on-unlock", "")
    trial.type(f"{init} 2>notes", "kubectl apply -f fleet.yaml")
    return (trial.folder / "notes").read_text()


def wait_for_open(trial: Trial, *hosts: str) -> None:
    """Wait until these Nodes are open, and the other Nodes of machines are closed."""

    def is_reached() -> bool:
        machines = json.loads(trial.plane.kubectl("get", "sm", "-o", "json"))["items"]
        found = {}
        for machine in machines:
            name = machine["metadata"]["name"]
            is_closed = names.CLOSED_TAINT in str(trial.plane.get("node", name)["spec"])
            found[name] = (machine.get("status", {}).get("phase"), is_closed)
        return found == {
            it: ("Active", False) if it in hosts else ("Inactive", True) for it in (*found, *hosts)
        }

    wait_until(is_reached, seconds=120, what=f"only {hosts} are open", every=0.5)


def test_hosts_of_one_sheet_open_at_their_own_hours(trial: Trial) -> None:
    status = {"conditions": [{"type": "Ready", "status": "True"}]}
    nodes = ({"apiVersion": "v1", "kind": "Node", "metadata": {"name": it}, "status": status} for it in HOSTS)
    trial.plane.kubectl("create", "-f", "-", input=manifests(*nodes))
    trial.plane.kubectl("taint", "node", *HOSTS, "node.kubernetes.io/not-ready-")
    trial.type(TRIAL)
    trial.plane.wait_for_definitions()
    (trial.folder / "desks.csv").write_text(*sections.blocks(*SECTION, "csv"))
    write_hours(trial, frozen=False)
    run = ("bash", "-c", "exec 5spot controller run --with-providers")
    controller = Process(run, trial.folder / "controller.log", trial.environment)
    controller.start()
    try:
        trial.type(apply(trial).splitlines()[-1])
        wait_for_open(trial, "ldn-1")
        assert names.CONSENT_LABEL not in trial.plane.get("node", "ldn-2")["metadata"].get("labels", {})

        assert "moves ScheduledMachine default/nyc-1 from" in apply(trial, "New York", "London")
        wait_for_open(trial, "ldn-1", "nyc-1")

        (retire,) = re.findall(
            "run: (kubectl delete .*)", apply(trial, "ldn-1,London,yes", "ldn-1,London,no")
        )
        trial.type(retire)
        wait_for_open(trial, "nyc-1")
        assert names.CLOSED_TAINT in str(trial.plane.get("node", "ldn-1")["spec"])

        write_hours(trial, frozen=True)
        assert f"replaces spec.holidays of {CLOCK} default/no-freeze" in apply(trial)
        wait_for_open(trial)
    finally:
        controller.stop()
