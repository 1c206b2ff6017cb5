"""What a new user with sixty desks does, in order, with an installed wheel and in an empty folder."""

import os
import signal
import subprocess
from pathlib import Path

import pytest

from tests.cli.running import lines, one_line
from tests.live.product import DIES_WITH_US
from tests.support.controlplane.waiting import wait_until

pytestmark = pytest.mark.ci(0)

MONDAY = ("--from", "2027-03-01")


def test_ten_jobs_take_one_command_each(installed_wheel, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    env = {"PATH": f"{installed_wheel}:{os.defpath}", "HOME": str(tmp_path), "KUBECONFIG": "kubeconfig"}

    def job(line, *more, status=0):
        done = subprocess.run(
            ["5spot", *line.split(), *more], env=env, capture_output=True, text=True, check=False
        )
        assert done.returncode == status, (line, done.stdout, done.stderr)
        return done.stdout

    def until_status_says(words):
        wait_until(lambda: words in job("status -A"), seconds=400, what=f"status says {words}")

    assert job("sandbox --for 20m").endswith("Every machine did what its schedule says.\n")

    rows = "".join(f"Desk-{n};10.20.0.{n};{(n + 19) // 20};java\r\n" for n in range(1, 61))
    Path("hosts.csv").write_text(f"\ufeffOur desks\r\n\r\nName;Address;Floor;Programs\r\n{rows}")
    fleet = job("init hosts.csv --cluster night -n desks --label floor --timezone Europe/London")
    Path("fleet.yaml").write_text(fleet)
    job("lint --strict fleet.yaml")

    # At this speed, the weekend lasts longer than the test may.
    command = (
        "5spot sandbox fleet.yaml --start 2027-02-26T20:00 --for 7d --speed 60 --write-kubeconfig kubeconfig"
    )
    with subprocess.Popen([*DIES_WITH_US, *command.split()], env=env, stdout=subprocess.DEVNULL) as sandbox:
        try:
            wait_until(Path("kubeconfig").exists, seconds=120, what="the sandbox has a kubeconfig")
            until_status_says(" 60 lent")
            job("doctor")

            assert "out-of-hours" in job("explain sm/desk-7 -n desks")

            job("override -l floor=2 -n desks off --until 2d")
            job("reclaim request desks/desk-1 desks/desk-2", status=1)
            job("reclaim request desks/desk-1 desks/desk-2 --yes")
            until_status_says(" 38 lent")
            job("reclaim release --all -A")
            until_status_says(" 40 lent")

            week = job("simulate fleet.yaml -o calendar", *MONDAY)
            assert len(week.splitlines()) <= 24
            assert max(map(len, week.splitlines())) <= 80
            assert one_line(week, "Sat 06 Mar", "24.0 h")

            Path("later.yaml").write_text(fleet.replace('"19:00"', '"20:00"'))
            change = job("diff fleet.yaml later.yaml", *MONDAY, status=1)
            assert len(change.splitlines()) <= 20
            assert "300.0 lost" in change
            job("diff fleet.yaml")
            job("diff later.yaml", status=1)

            Path("script.yaml").write_text("- {at: tuesday 22:00, reclaim: desk-7}\n")
            assert lines(job("simulate fleet.yaml --script script.yaml", *MONDAY), "22:00", "EmergencyRemove")

            closed = job("calendar XLON --years 2027 --during closed --before 90m --after 2h")
            assert 'start: "18:30"' in closed
            Path("xlon.yaml").write_text(closed)
            job("calendar --check xlon.yaml")

            for page in (job("simulate fleet.yaml -o html"), job("status -A -o html")):
                assert ("desk-60" in page, "10.20.0." in page) == (True, False)
        finally:
            sandbox.send_signal(signal.SIGINT)
    assert (sandbox.returncode, Path("kubeconfig").exists()) == (130, False)
