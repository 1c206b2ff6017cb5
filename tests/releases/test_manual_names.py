"""A program that follows the manual of the last release finds all that it uses, or an upgrade step."""

import subprocess
import sys

import pytest

from tests.cli.running import ROOT
from tests.docs.sections import newest_changelog_section
from tests.releases.last import MANUAL
from tests.releases.manual_names import lost, names_of, shown_in, without_step
from tests.releases.surface import codes


def test_each_name_of_the_last_manual_exists_or_has_a_step() -> None:
    # In a new process: click keeps a command's help option from its first context, which any test may make.
    code = "from tests.releases.surface import surface; print(*surface(), sep='\\n')"
    today = set(subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, text=True).splitlines())
    missing = without_step(MANUAL.read_text().splitlines(), today, newest_changelog_section("Upgrading to"))
    assert missing == [], "keep these; or, if users gain, write the step under the newest 'Upgrading to'"


@pytest.mark.parametrize(
    ("line", "names"),
    [
        ("cli 5spot override --until value", "5spot override --until"),
        ("cli 5spot override argument-1 choice on", "5spot override on"),
        ("cli 5spot doctor --lease-name env LEASE", "5spot doctor --lease-name LEASE"),
        ("py fivespot.core.simulate position 0 fleet", "simulate fleet"),
        ("py fivespot.core.Taint keyword value", "Taint value"),
        ("py fivespot.core.Phase.ACTIVE = 'Active'", "Phase ACTIVE"),
        ("crd a.org/v1 Kind $.spec.taints[].type type string", "Kind spec taints type"),
        ("crd a.org/v1 Kind $.spec.way enum Fast", "Kind spec way Fast"),
        ("json status $.totals.name", "status totals name"),
        ("metric fivespot_reclaims_total label reason", "fivespot_reclaims_total reason"),
        ("key node.5spot.finos.org/lent", "lent"),
    ],
)
def test_line_is_a_path_of_names(line: str, names: str) -> None:
    assert names_of(line) == tuple(names.split())


def test_name_outside_the_manual_is_no_promise() -> None:
    shown = {"py Fleet", "py Fleet.load"}
    assert shown_in("A `Fleet` has `load()`.", {*shown, "py Fleet.find", "py Other.load"}) == shown


def test_codes_of_remarks_are_recorded_with_a_release() -> None:
    recorded = {line.removeprefix("code ") for line in shown_in("", codes())}
    assert recorded >= {"CalendarEnds", "Refused", "KustomizationNotApplied", "HeaderRepeated", "NoLeader"}
    assert recorded.isdisjoint({"ScheduledMachine", "NoSchedule", "EvictPod"})


def test_removal_and_new_requirement_are_losses() -> None:
    released = ["py f", "py g", "py f needs only: a", "py h needs only: a b"]
    today = {"py f", "py new", "py f needs only: a b", "py h needs only: a"}
    assert lost(released, today) == ["py g", "py f needs only: a"]


def test_step_covers_only_what_it_names() -> None:
    today = {"cli 5spot pool", "cli 5spot lint"}
    covered = ["cli 5spot old", "cli 5spot old --all flag", "cli 5spot pool --wide flag"]
    others = ["cli 5spot lint --wide flag", "cli 5spot pool --all flag"]
    steps = "* `5spot old` is gone; use `lint`.\n* Remove `--wide` from `pool`."
    assert without_step([*today, *covered, *others], today, steps) == others
