"""docs/borrowers.md shows the files that the live tests apply."""

import re

import pytest

from fivespot.core.names import HOURS_BY_STAYS_LABEL
from tests.cli.running import ROOT
from tests.docs import sections


def test_page_shows_the_shipped_job():
    shipped = (ROOT / "deploy/jobs/job.yaml").read_text()
    assert sections.blocks("borrowers.md", "Example Job", "yaml") == [shipped]


def test_page_shows_a_part_of_the_shipped_cronjob():
    (shown,) = sections.blocks("borrowers.md", "Example CronJob", "yaml")
    assert "schedule:" in shown
    assert shown in (ROOT / "deploy/jobs/cronjob.yaml").read_text()


@pytest.mark.parametrize("file", ["job.yaml", "cronjob.yaml"])
def test_pod_requests_a_whole_core(file):
    """tests/bench/test_lent_cores.py shows what the scheduler does with less."""
    assert re.findall(r"requests: {cpu: (\w+)}", (ROOT / "deploy/jobs" / file).read_text()) == ["1"]


def test_page_lists_each_step_of_hours():
    (listed,) = re.findall(r"such labels for (.*?) hours", sections.section("borrowers.md", "Notice"))
    assert [*map(int, re.findall(r"\d+", listed))] == [*HOURS_BY_STAYS_LABEL.values()]
