"""The README's desk really sleeps, wakes by its clock, and reboots, while the manual's Job runs on it.

It is a guest in qemu, with NetworkManager and a real kubelet. These things are not as a user has them:

* The desktop is a session of logind without a screen. Root suspends the desk.
* `awayFor` is ten seconds, and the windows last minutes.
* An emulated processor cannot end pods in five seconds, so logind and the agent wait longer.
"""

from __future__ import annotations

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

from fivespot.adapters.node.service import NETWORK_HOOK, UNIT
from fivespot.core.instant import format_instant
from fivespot.core.names import AGENT_HEARTBEAT
from tests.live import product
from tests.live.office import README, annotations, is_closed
from tests.live.shipped_jobs import STEP, has_condition, right_sums, short_job
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.guest.machine import TIMEOUT, Guest
from tests.support.guest.system import NAME
from tests.support.node.scheduler import Scheduler

# Run it after the others, because `test_node.py` compares the state of the whole machine.
pytestmark = [pytest.mark.xdist_group("node"), pytest.mark.ci(0), pytest.mark.timeout(3600)]

MINUTE = timedelta(minutes=1)
INDEXES = 2
_PATIENT = {
    "/etc/systemd/logind.conf.d/slow.conf": "[Login]\nInhibitDelayMaxSec=600\n",
    f"{UNIT}.d/slow.conf": "[Service]\nEnvironment=FIVESPOT_STOP_DELAY=300\nTimeoutStartSec=infinity\n",
}


def until(what: str, done: Callable[[], Any]) -> Any:
    found = wait_until(done, seconds=TIMEOUT, what=what, every=1)
    print(f"{datetime.now(UTC):%T} {what}", flush=True)
    return found


@attrs.frozen
class Desk:
    plane: ControlPlane
    guest: Guest
    folder: Path
    environment: dict[str, str]

    def type(self, command: str) -> str:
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
        assert done.returncode == 0, f"{command}: {done.stderr}"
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
        log = self.guest.run(f"journalctl --output=cat --unit={UNIT.name} --grep='^[^ ]* info wake-up timer'")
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
        assert self.runs_the_job()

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
def desk(
    start_control_plane, control_plane_programs, node_programs, guest_system, tmp_path
) -> Iterator[Desk]:
    """The desk after the README's commands. Its owner is logged in, and has locked the screen."""
    with (
        start_control_plane(controllers=(*DEFAULT_CONTROLLERS, "job-controller")) as plane,
        Scheduler(plane, node_programs),
        Guest(guest_system, plane) as guest,
    ):
        for name in ("ssh", "scp"):
            (tmp_path / name).write_text(f'#!/bin/sh\nexec /usr/bin/{name} {guest.ssh_options} "$@"\n')
            (tmp_path / name).chmod(0o755)
        path = f"{tmp_path}:{control_plane_programs}:{Path(sys.executable).parent}:/usr/bin:/bin"
        variables = {"PATH": path, "KUBECONFIG": str(plane.admin_kubeconfig), "KUBECACHEDIR": str(tmp_path)}
        desk = Desk(plane, guest, tmp_path, os.environ | variables)
        for file, text in _PATIENT.items():
            guest.write(file, text)
        guest.run("systemctl restart systemd-logind")
        guest.log_in()
        guest.set_locked(to=True)
        _pipx, *commands, run = README
        for command in commands:
            desk.type(command)
        desk.set_windows((datetime.now(UTC) + 120 * MINUTE, datetime.now(UTC) + 240 * MINUTE))
        plane.kubectl("patch", "sm", NAME, "--type=merge", "-p", '{"spec": {"reclaim": {"awayFor": "10s"}}}')
        controller = product.Process(["bash", "-c", f"exec {run}"], tmp_path / "controller.log", variables)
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
                print(guest.run("journalctl -o short-precise --unit='5spot-*' --unit=systemd-logind"))


def wake_for_the_window(desk: Desk) -> datetime:
    until("the desk has a timer", lambda: "wakes itself" in desk.guest.run("5spot-agent status", check=False))
    opens = product.next_full_minute(at_least=40)
    desk.set_windows((opens, opens + 480 * MINUTE))
    desk.await_timer(opens)
    desk.suspend()
    desk.await_own_wake(opens)
    job = short_job(INDEXES, INDEXES, STEP.replace("sleep 0.2", "sleep 2"))
    work = {"name": "work", "hostPath": {"path": "/var/lib/work", "type": "DirectoryOrCreate"}}
    job["spec"]["template"]["spec"]["volumes"] = [work]
    desk.plane.kubectl("create", "-f", "-", input=json.dumps(job))
    desk.await_work()
    until("the Job has done two steps", lambda: desk.guest.run("ls /var/lib/work").count(".waits") == INDEXES)
    return opens


def suspend_and_wake_by_the_owner(desk: Desk) -> None:
    before = datetime.now(UTC)
    desk.suspend()
    after = datetime.now(UTC)
    desk.assert_pods_are_back()
    until(
        "the Job has new pods", lambda: any(not it["spec"].get("nodeName") for it in desk.plane.get("pods"))
    )
    desk.guest.press_a_key()
    assert not desk.runs_the_job()
    desk.guest.set_locked(to=False)
    assert any(before + 14 * MINUTE < it < after + 16 * MINUTE for it in desk.timers())
    until(
        "the agent reports the unlock",
        lambda: "is unlocked" in desk.guest.run("5spot-agent status", check=False),
    )
    desk.guest.set_locked(to=True)
    desk.await_work()


def reboot(desk: Desk) -> None:
    before = desk.guest.boot_id()
    desk.guest.run("systemd-run --on-active=1 systemctl reboot")
    until("the pods have ended", lambda: is_closed(desk.node) and not desk.pods_on_it())
    desk.assert_pods_are_back()
    assert desk.guest.boot_id() in {"", before}
    until("the desk has booted", lambda: desk.guest.boot_id() not in {"", before})
    booted = format_instant(datetime.now(UTC))
    until("a pod has arrived", desk.pods_on_it)
    assert annotations(desk.node)[AGENT_HEARTBEAT].split()[-1] >= booted
    desk.await_work()


def next_window(desk: Desk, opened: datetime) -> None:
    """The desk sleeps to the end of its window, and learns the next start then."""
    closes = product.next_full_minute(at_least=90)
    opens = closes + 2 * MINUTE
    desk.set_windows((opened, closes), (opens, opens + 240 * MINUTE))
    desk.await_timer(closes)
    desk.suspend()
    desk.assert_pods_are_back()
    desk.await_own_wake(closes)
    until("the desk has learnt the next window", lambda: desk.timers()[-1] > closes + MINUTE)


def test_desk_loses_neither_its_nights_nor_its_job(desk: Desk) -> None:
    opened = wake_for_the_window(desk)
    suspend_and_wake_by_the_owner(desk)
    reboot(desk)
    next_window(desk, opened)
    desk.guest.run(f"cd /var/lib/work && touch {' '.join(f'sums-{it}.go' for it in range(INDEXES))}")
    until("the Job is complete", lambda: has_condition(desk.plane.get("job", "sums"), "Complete"))
    assert [int(it) for it in desk.guest.run("cat /var/lib/work/*.result").split()] == right_sums(INDEXES)
    assert desk.plane.get("job", "sums")["status"].get("failed", 0) == 0
    assert "Warning" not in desk.type(f"ssh -t {NAME} sudo 5spot-agent check")
    desk.type(f"ssh -t {NAME} sudo 5spot-agent uninstall")
    assert (
        desk.guest.run(f"ls {NETWORK_HOOK.parent}; systemd-inhibit --list | grep 5-Spot", check=False) == ""
    )
