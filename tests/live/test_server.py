"""The manual's recipe for a server without a screen, with a real kubelet. `office.py` has the set-up.

The owner has to be away for ten seconds instead of ten minutes.
"""

import json
import time

import psutil
import pytest

from fivespot.core.agent.owner.load import BUSY, WINDOW
from fivespot.core.names import LENT_LABEL_AND_TAINT
from tests.docs import sections
from tests.live.office import (
    NAME,
    QUICK_START,
    Office,
    is_open,
    office,  # noqa: F401 - a fixture
)
from tests.support.controlplane.waiting import until
from tests.support.node.pods import pod

pytestmark = [pytest.mark.xdist_group("node"), pytest.mark.ci(0)]

_PODS = 40
_BURN = "while :; do :; done # of a borrower"


def containers(office: Office) -> list[str]:  # noqa: F811
    return office.host.run("pgrep", "--full", "[#] of a borrower", check=False).split()


@pytest.mark.timeout(1200)
def test_busy_user_takes_the_server_back_and_pods_do_not(office: Office) -> None:  # noqa: F811
    install, definitions, _, consent, pack, copy, _, run = QUICK_START
    recipe = sections.commands("reclaim.md", "Reclaim on CPU load")
    describe, service = (it.replace("lab-1", NAME) for it in recipe)
    for command in (install, definitions, describe, consent, pack, copy, service):
        office.type(command)
    office.change(reclaim={"awayFor": "10s"})
    office.set_schedule(night=True)
    with office.controller(run):
        office.reach("Active")
        begun = len(office.versions()) - 1
        pods = [
            pod(
                "default",
                f"busy-{n}",
                does=_BURN,
                tolerations=[{"key": LENT_LABEL_AND_TAINT, "operator": "Exists"}],
            )
            for n in range(_PODS)
        ]
        office.plane.kubectl(
            "create", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": pods})
        )
        until("all pods are busy", lambda: len(containers(office)) == _PODS)
        # A reclaim for their load would take less time.
        time.sleep(WINDOW + 10)
        assert all(map(is_open, office.versions()[begun:]))
        office.agent_says("The load of your programs is 0.0")
        assert "load           user.slice: 0.0" in office.type(f"ssh {NAME} sudo 5spot-agent check").stdout

        # A login, as over SSH, starts a program that no list names.
        login = ("systemd-run", "--unit=model", "--uid=owner", "--property=PAMName=desk")
        office.host.run(*login, "sha256sum", "/dev/zero")
        started, load = time.monotonic(), psutil.getloadavg()[0]
        until("no container runs; the login needs half a free core", lambda: not containers(office))
        print(f"no container runs {time.monotonic() - started:.1f} s after the start; load {load:.0f}")
        office.reach("Disabled")
        assert office.status()["reclaim"]["reason"] == BUSY
        office.agent_says("your programs keep the processor busy")

        office.host.run("pkill", "--exact", "sha256sum")
        office.reach("Active")
        assert len(office.status()["reclaim"]["history"]) == 1
