"""The quick start's desk as a guest in qemu, with NetworkManager, cgroup v2 and a real kubelet as a service.

These things are not as a user has them:

* The desktop is a session of logind without a screen. Root suspends the desk.
* `awayFor` is ten seconds, and the windows last minutes.
* An emulated processor cannot end pods in five seconds, so logind and the agent wait longer.
"""

import json
import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import attrs
import pytest

from fivespot.adapters.node.service import AGENT_UNIT_PATH
from tests.live import product
from tests.live.office import WAKING_QUICK_START, is_closed
from tests.live.shipped_jobs import STEP, has_condition, right_sums, short_job
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.guest.machine import TIMEOUT, Guest
from tests.support.guest.system import NAME
from tests.support.node.scheduler import Scheduler

MARKS = [pytest.mark.xdist_group("node"), pytest.mark.ci(0), pytest.mark.timeout(3600)]
"""Run such a test after the others, because `test_node.py` compares the state of the whole machine."""
MINUTE = timedelta(minutes=1)
INDEXES = 2
_PATIENT = {
    "/etc/systemd/logind.conf.d/slow.conf": "[Login]\nInhibitDelayMaxSec=600\n",
    f"{AGENT_UNIT_PATH}.d/slow.conf": (
        "[Service]\nEnvironment=FIVESPOT_STOP_DELAY=300\nTimeoutStartSec=infinity\n"
    ),
}


def until(what: str, done: Callable[[], Any]) -> Any:
    found = wait_until(done, seconds=TIMEOUT, what=what, every=1)
    print(f"{datetime.now(UTC):%T} {what}", flush=True)
    return found


@attrs.frozen
class GuestDesk:
    plane: ControlPlane
    guest: Guest
    folder: Path
    environment: dict[str, str]
    controller: product.Process

    def type(self, command: str, *, check: bool = True) -> str:
        """Type a command into the administrator's shell."""
        shell = ("bash", "-o", "pipefail", "-c", command)
        done = subprocess.run(
            shell,
            cwd=self.folder,
            env=self.environment,
            input="",
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0 or not check, f"{command}: {done.stderr}"
        return done.stdout + done.stderr

    @property
    def node(self) -> dict[str, Any]:
        return self.plane.get("node", NAME)

    @property
    def status(self) -> dict[str, Any]:
        return self.plane.get("sm", NAME).get("status", {})

    def set_windows(self, *windows: tuple[datetime, datetime]) -> None:
        found = [it for window in windows for it in product.schedule("default", *window)["spec"]["windows"]]
        patch = json.dumps({"spec": {"timezone": "UTC", "windows": found}})
        self.plane.kubectl("patch", "tbss", "out-of-hours", "--type=merge", "-p", patch)

    def pods_on_it(self) -> list[str]:
        """Return the phase of each pod whose end the kubelet has not confirmed."""
        phases = (it["status"]["phase"] for it in self.plane.get("pods") if it["spec"].get("nodeName"))
        return [it for it in phases if it not in {"Succeeded", "Failed"}]

    def timers(self) -> list[datetime]:
        """Return each time for which the agent has set its timer."""
        log = self.guest.run(
            f"journalctl --output=cat --unit={AGENT_UNIT_PATH.name} --grep='^[^ ]* info wake-up timer'"
        )
        return [datetime.fromisoformat(f"{it}Z") for it in re.findall(r"timer: (.*) UTC", log)]

    def await_timer(self, at: datetime) -> None:
        # The agent corrects the time by the clock of the API server, which counts whole seconds.
        until(
            f"the timer is set for {at:%T}",
            lambda: any(abs(it - at) < MINUTE / 4 for it in self.timers()[-1:]),
        )

    def runs_the_job(self) -> bool:
        return "/work/sums-" in self.guest.run("ps -e -ww -o args")

    def await_work(self) -> None:
        until("the Job's pods run", lambda: self.pods_on_it() == ["Running"] * INDEXES)
        # A container is Running before runc has executed its command.
        until("the Job's processes run", self.runs_the_job)

    def lend(self) -> None:
        self.set_windows((datetime.now(UTC) - 60 * MINUTE, datetime.now(UTC) + 240 * MINUTE))
        until("the desk is lent", lambda: self.status.get("phase") == "Active")

    def start_job(self) -> None:
        """Create the manual's Job. It waits in its third step, until `finish_job`."""
        job = short_job(INDEXES, INDEXES, STEP.replace("sleep 0.2", "sleep 2"))
        work = {"name": "work", "hostPath": {"path": "/var/lib/work", "type": "DirectoryOrCreate"}}
        job["spec"]["template"]["spec"]["volumes"] = [work]
        self.plane.kubectl("create", "-f", "-", input=json.dumps(job))
        self.await_work()
        until(
            "the Job has done two steps",
            lambda: self.guest.run("ls /var/lib/work").count(".waits") == INDEXES,
        )

    def finish_job(self) -> int:
        """Let the Job end, check its results, and return how many tries it has lost."""
        self.guest.run(f"cd /var/lib/work && touch {' '.join(f'sums-{it}.go' for it in range(INDEXES))}")
        until("the Job is complete", lambda: has_condition(self.plane.get("job", "sums"), "Complete"))
        assert [int(it) for it in self.guest.run("cat /var/lib/work/*.result").split()] == right_sums(INDEXES)
        return self.plane.get("job", "sums")["status"].get("failed", 0)

    def suspend(self) -> None:
        self.guest.run("systemd-run --on-active=1 systemctl suspend")
        until("the desk sleeps", lambda: self.guest.sleeps)

    def await_own_wake(self, at: datetime) -> None:
        until("the desk has woken by itself", lambda: not self.guest.sleeps)
        assert datetime.now(UTC) > at - MINUTE / 4
        self.guest.await_shell()

    def assert_pods_are_back(self) -> None:
        """The Job has used no try and waits for no host, and no person has a hold to release."""
        assert (self.pods_on_it(), is_closed(self.node), self.status.get("reclaim")) == ([], True, None)
        assert self.plane.get("job", "sums")["status"].get("failed", 0) == 0


@pytest.fixture
def cgroup_driver() -> str:
    return "systemd"


@pytest.fixture
def desk(
    start_control_plane, control_plane_programs, node_programs, guest_system, cgroup_driver, tmp_path
) -> Iterator[GuestDesk]:
    """The desk after the quick start's commands. Its owner is logged in, and has locked the screen."""
    with (
        start_control_plane(controllers=(*DEFAULT_CONTROLLERS, "job-controller")) as plane,
        Scheduler(plane, node_programs),
        Guest(guest_system, plane, cgroup_driver) as guest,
    ):
        for name in ("ssh", "scp"):
            (tmp_path / name).write_text(f'#!/bin/sh\nexec /usr/bin/{name} {guest.ssh_options} "$@"\n')
            (tmp_path / name).chmod(0o755)
        path = f"{tmp_path}:{control_plane_programs}:{Path(sys.executable).parent}:/usr/bin:/bin"
        variables = {"PATH": path, "KUBECONFIG": str(plane.admin_kubeconfig), "KUBECACHEDIR": str(tmp_path)}
        _pipx, *commands, run = WAKING_QUICK_START
        controller = product.Process(["bash", "-c", f"exec {run}"], tmp_path / "controller.log", variables)
        desk = GuestDesk(plane, guest, tmp_path, os.environ | variables, controller)
        for file, text in _PATIENT.items():
            guest.write(file, text)
        guest.run("systemctl restart systemd-logind")
        guest.log_in()
        guest.set_locked(to=True)
        for command in commands:
            desk.type(command)
        desk.set_windows((datetime.now(UTC) + 120 * MINUTE, datetime.now(UTC) + 240 * MINUTE))
        plane.kubectl("patch", "sm", NAME, "--type=merge", "-p", '{"spec": {"reclaim": {"awayFor": "10s"}}}')
        controller.start()
        try:
            yield desk
        finally:
            controller.stop()
            # pytest shows this after a failure.
            print(controller.log.read_text(), plane.kubectl("get", "sm,nodes,jobs,pods", "-o", "yaml"))
            if guest.sleeps:
                guest.press_a_key()
            if guest.boot_id():
                units = "--unit='5spot-*' --unit=systemd-logind --unit=NetworkManager"
                print(guest.run(f"journalctl -o short-precise {units}"))
