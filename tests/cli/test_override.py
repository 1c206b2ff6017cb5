"""`5spot override`: its arguments, the annotation that it writes, and its output."""

from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from fivespot.core.api.kinds import SCHEDULED_MACHINE, crd
from fivespot.core.decision.want.override import Override, override_of
from fivespot.core.names import MACHINE_API_VERSION, OVERRIDE
from tests.cli.running import Ended, run
from tests.support import builders
from tests.support.command_server import command_server
from tests.support.desks import add_leader

SHOWN = "sm/desk-7 in namespace default"
PROVIDER = "TimeBasedSpotSchedule/nights"


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("on", "choose the machines by their names, with -l, or with --all"),
        ("desk-7 --all on", "but in one way only"),
        ("--selector= on", "'': write a label selector"),
        ("node/floor-2/desk-7 on", "write NAME, sm/NAME or NAMESPACE/NAME"),
        ("floor-2/desk-7 --clear -n lab", "floor-2/desk-7 is not in namespace lab; leave out -n"),
        ("sm/ on",
            ("'' is not a valid name of a machine; "
             "write lower case letters, digits, '-' and '.', at most 63 characters")),
        ("sm/.. on", "'..' is not a valid name of a machine"),
        ("sm/Desk on", "'Desk' is not a valid name of a machine"),
        (f"sm/{'m' * 64} on", "is not a valid name of a machine"),
        ("sm/desk-7 on -n ..", "'..' is not a valid name of a namespace"),
        ("sm/desk-7",
            "write on, off or --clear after the machines, such as: 5spot override desk-7 on --until 2h"),
        ("sm/desk-7 up", "write on, off or --clear"),
        ("sm/desk-7 on --clear", "--clear removes the override; use it without on, off and --until"),
        ("sm/desk-7 --clear --until 2h", "--clear removes the override; use it without on, off and --until"),
        ("sm/desk-7 on --until six", "'six': write a time such as now, 08:00"),
    ],
)  # fmt: skip
def test_wrong_command_line_says_what_to_write(line: str, said: str) -> None:
    done = run("override", *line.split())
    assert (done.status, done.out) == (2, "")
    assert said in done.err


def test_override_without_a_kubeconfig_names_the_option(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name, value in {"HOME": str(tmp_path), "KUBECONFIG": "", "KUBERNETES_SERVICE_HOST": ""}.items():
        monkeypatch.setenv(name, value)
    done = run("override", "sm/desk-7", "on")
    assert (done.status, done.out) == (1, "")
    assert done.err.endswith("name a kubeconfig with --kubeconfig\n")


def applied(folder: Path, *lines: str, allowed: bool = True, **spec: Any) -> tuple[Ended, dict[str, str]]:
    """Run commands about a machine with this spec on a new server.

    Return the result of the last one, and the annotations of the machine.
    """

    kubeconfig = folder / "kubeconfig"
    with command_server(kubeconfig) as server:
        server.install([crd(SCHEDULED_MACHINE)])
        add_leader(server)
        server.authorizer = lambda _, asked: allowed or asked.verb != "patch"
        machine = builders.scheduled_machine("desk-7", **spec)
        machine["metadata"]["annotations"] = {"other": "kept"}
        server.create(MACHINE_API_VERSION, SCHEDULED_MACHINE.plural, machine, "default")
        for line in lines:
            done = run("override", *line.split(), "--kubeconfig", kubeconfig)
        label = f"{SCHEDULED_MACHINE.plural}.{SCHEDULED_MACHINE.group}"
        found = server.world.store.get(label, ("default", "desk-7"))
        assert found is not None
        return done.without_contexts(), found["metadata"]["annotations"]


def test_override_until_an_instant_sets_the_annotation(tmp_path: Path) -> None:
    done, annotations = applied(tmp_path, "sm/desk-7 on --until 2999-03-02T18:00:00+01:00")
    assert annotations == {"other": "kept", OVERRIDE: "on until 2999-03-02T17:00:00Z"}
    assert done == Ended(
        0, f"{SHOWN} is kept in the cluster until 2999-03-02T17:00:00Z; then {PROVIDER} decides\n", ""
    )


def test_override_for_a_duration_ends_at_a_whole_second(tmp_path: Path) -> None:
    before = datetime.now(UTC)
    _, annotations = applied(tmp_path, "sm/desk-7 off --until 2h")
    override = override_of(annotations)
    assert isinstance(override, Override)
    assert override.until is not None
    assert override.until.microsecond == 0
    assert timedelta(hours=2, seconds=-1) < override.until - before < timedelta(hours=2, seconds=60)


def test_clear_removes_only_the_override(tmp_path: Path) -> None:
    done, annotations = applied(tmp_path, "sm/desk-7 off", "sm/desk-7 --clear")
    assert annotations == {"other": "kept"}
    note = f"Note: {SHOWN} had the override 'off'; this command removes it\n"
    assert done == Ended(0, f"{SHOWN} has no override: {PROVIDER} decides\n", note)


@pytest.mark.parametrize(
    ("spec", "why"),
    [({"killSwitch": True}, "spec.killSwitch is true"), ({"enabled": False}, "spec.enabled is false")],
)
def test_override_names_a_stronger_rule(spec: dict[str, bool], why: str, tmp_path: Path) -> None:
    done, annotations = applied(tmp_path, "sm/desk-7 on", **spec)
    assert annotations[OVERRIDE] == "on"
    assert done.out.endswith(f"{PROVIDER} decides. Another rule keeps it out of the cluster now: {why}\n")


def test_override_of_an_unknown_machine_is_refused(tmp_path: Path) -> None:
    done, _ = applied(tmp_path, "sm/desk-8 on")
    advice = "give its namespace with -n, or did you mean desk-7?"
    assert done == Ended(1, "", f"Error: sm/desk-8 does not exist in namespace default; {advice}\n")


def test_override_without_permission_names_it(tmp_path: Path) -> None:
    done, annotations = applied(tmp_path, "sm/desk-7 on", allowed=False)
    assert (done.status, done.out, annotations) == (1, "", {"other": "kept"})
    assert 'grant verb "patch" on resource "scheduledmachines" in API group "5spot.finos.org"' in done.err
