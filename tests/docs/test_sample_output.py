"""The manual shows the real output of `simulate`, and of `status`, `explain` and `reclaim` on a sandbox."""

import re
import shlex
import subprocess

import pytest

from tests.cli.floors import provider, reference
from tests.cli.running import FIVESPOT, run, written
from tests.docs import sections
from tests.support import builders
from tests.support.controlplane.waiting import wait_until

SAMPLES = [
    ("reclaim.md", "Request a reclaim"),
    ("runbook.md", "Check the status"),
    ("runbook.md", "A host is not lent"),
    ("reclaim.md", "Release a hold"),
]
"""In the order of the story: desk-7 is reclaimed, looked at, and released."""
_KIND = "TimeBasedSpotSchedule"
_OF_THE_MOMENT = re.compile(r"21:\d\d[:.\d]*|\b(\d+[dhms])+\b( ago)?|\bnow$|^\d+\.\d ")
"""The sandbox's clock runs, so times within its first hour and durations differ from run to run."""


def _machine(name, schedule):
    spec = {"node": {"name": name}, "schedule": reference(_KIND, schedule), "reclaim": {}}
    return builders.scheduled_machine(name) | {"metadata": {"name": name}, "spec": spec}


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    """A Monday evening. desk-7 and desk-8 are lent, and desk-9 has a misspelt schedule."""
    windows = [{"days": ["mon-sun"], "start": "19:00", "end": "07:00"}]
    fleet = written(
        tmp_path,
        provider(_KIND, "nights", timezone="Europe/London", windows=windows),
        *map(_machine, ("desk-7", "desk-8", "desk-9"), ("nights", "nights", "nigths"), strict=True),
    )
    monkeypatch.setenv("KUBECONFIG", kubeconfig := str(tmp_path / "kubeconfig"))
    options = ("--start=2027-03-01T21:00Z", "--speed=1", "--for=1h", "--write-kubeconfig", kubeconfig)
    with subprocess.Popen([*FIVESPOT, "sandbox", fleet, *options], stdout=subprocess.DEVNULL) as process:
        try:
            wait_until(
                lambda: "2 lent" in run("status").out, seconds=120, what="two hosts are lent", every=0.5
            )
            yield
        finally:
            process.terminate()


def _comparable(text):
    """The last window is seconds old, so its hours and causes differ from run to run."""
    return [_OF_THE_MOMENT.sub("", line).split() for line in text.splitlines() if "last window" not in line]


@pytest.mark.quick(0)
@pytest.mark.usefixtures("sandbox")
def test_commands_print_what_the_manual_shows(subtests):
    for page, heading in SAMPLES:
        block = sections.blocks(page, heading, "console")[0]
        for sample in re.split(r"(?m)^\$ 5spot ", block)[1:]:
            command, _, shown = sample.partition("\n")
            printed = run(*shlex.split(command, comments=True)).out
            with subtests.test(command):
                assert _comparable(printed) == _comparable(shown), f"{page} should show:\n{printed}"
            if command.startswith("reclaim request"):
                wait_until(
                    lambda: "1 reclaimed" in run("status").out, seconds=120, what="the hold", every=0.5
                )


@pytest.mark.quick(0)
@pytest.mark.usefixtures("sandbox")
def test_diff_guesses_only_a_server_side_apply(tmp_path):
    edited = written(tmp_path, _machine("desk-9", "nights"), name="edited.yaml")
    assert ["is a guess" in run("diff", edited, *flags).out for flags in ([], ["--server-side"])] == [
        False,
        True,
    ]
