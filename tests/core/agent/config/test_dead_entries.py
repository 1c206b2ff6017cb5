"""The entries that never match: one rule for the admission policy, `lint`, `init` and `install`."""

import re
from datetime import UTC, datetime

import yaml

from fivespot.core.agent.config import dead_entries
from fivespot.core.agent.config.dead_entries import never_matches
from fivespot.core.agent.config.mistakes import mistakes, why_refused
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.linting.findings import findings_beyond_status
from fivespot.core.public.remarks import Level
from tests.cli.running import ROOT, one_line, run, written
from tests.core.agent.entry_shapes import ACCEPTED, DEAD
from tests.support.builders import scheduled_machine


def test_only_dead_entries_are_refused():
    assert [entry for entry in DEAD if not never_matches(entry)] == []
    assert [entry for entry in ACCEPTED if never_matches(entry) or why_refused(entry)] == []


def test_refusal_advises_only_accepted_entries(subtests):
    for entry in DEAD:
        with subtests.test(entry):
            assert mistakes(("steam", entry)) == ((1, why_refused(entry)),)
            advised = re.findall('"(.+?)"', why_refused(entry))
            assert [*filter(never_matches, advised)] == []


def test_policy_has_the_same_expressions():
    documents = yaml.safe_load_all((ROOT / "deploy/controller/admission.yaml").read_text())
    policy = next(each for each in documents if each["metadata"]["name"] == "5spot-dead-entries")
    assert re.findall(r"\(r'(.*?)'\)", policy["spec"]["variables"][-1]["expression"]) == [
        dead_entries.QUALIFIERS,
        dead_entries.TOO_SHORT,
        *dead_entries.LITERAL_SHAPES,
        *dead_entries.DEAD_SHAPES,
    ]


def test_lint_says_that_a_cluster_refuses_the_entry(tmp_path):
    machines = (scheduled_machine("a", killIfCommands=["idea", "java*"]), scheduled_machine("b"))
    ended = run("lint", written(tmp_path, *machines))
    line = one_line(ended.out, "error", "spec.killIfCommands[1]", "a cluster refuses this as a new entry")
    assert line.endswith('write "java"')
    assert (ended.status, "a cluster accepts 1 machine " in ended.err) == (1, True)


def test_stored_entry_gets_a_warning_and_stays_valid():
    fleet = Fleet.from_documents([scheduled_machine(killIfCommands=["java*"])])
    found = findings_beyond_status(fleet, datetime(2026, 3, 2, tzinfo=UTC))
    assert [it.level for it in found if it.value == "java*"] == [Level.WARNING]
    assert not fleet.problems
