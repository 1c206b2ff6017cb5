"""`5spot kill-switch`, and the warning that it shares with `override` and `reclaim release`."""

import json
import subprocess

import pytest

from fivespot.cli.shared.fleets.in_cluster import MACHINES
from fivespot.cli.shared.fleets.rules.apply_patch import with_last_applied
from fivespot.core.names import LEADER_LEASE, OVERRIDE, RECLAIM_REASON, RECLAIM_RELEASE
from tests.cli.floors import HELD, Floors, on_floors
from tests.cli.plain_desks import add_desk
from tests.cli.running import FIVESPOT, one_line
from tests.support import builders
from tests.support.controlplane.waiting import wait_until
from tests.support.desks import add_leader


def killed(floors: Floors) -> set[str]:
    stored = floors.server.world.store.items(MACHINES.label)
    return {"/".join(key) for key, body in stored if body["spec"].get("killSwitch")}


@on_floors
def test_kill_switch_for_many_needs_yes_but_clear_not(floors: Floors) -> None:
    add_leader(floors.server)
    for flag, status in (("", 1), ("--dry-run --yes", 0)):
        done = floors.run(f"kill-switch -n tokyo -l row=a {flag}")
        assert (done.status, done.out.count("would have"), len(floors.server.writes)) == (status, 2, 0)
    assert floors.run("kill-switch -n tokyo -l row=a --yes").status == 0
    assert killed(floors) == {"tokyo/desk-1", "tokyo/desk-2"}
    done = floors.run("kill-switch --all -A --clear").without_contexts()
    assert (done.err, killed(floors)) == ("6 machines: 2 changed, 4 with nothing to do, 0 failed\n", set())
    assert done.out.endswith("has its kill switch off: its schedule decides\n")


@pytest.mark.quick(0)
@on_floors
def test_kill_switch_needs_only_the_verb_patch(floors: Floors) -> None:
    for verb, status, after in (("get", 1, set()), ("patch", 0, {"tokyo/desk-1"})):
        floors.server.authorizer = lambda _, asked, verb=verb: asked.verb == verb
        assert (floors.run("kill-switch tokyo/desk-1").status, killed(floors)) == (status, after)


@pytest.mark.quick(0)
@on_floors
def test_clear_names_what_still_keeps_the_host_out(floors: Floors) -> None:
    floors.run("override tokyo/desk-1 off")
    floors.run("kill-switch --all -n tokyo --yes")
    said = floors.run("kill-switch --all -n tokyo --clear").out
    assert one_line(said, "desk-1", "its override 'off' decides")
    assert "desk-3" in one_line(said, "Another rule keeps it out")


@pytest.mark.quick(0)
@pytest.mark.parametrize("reason", ["NoConsent", "PermissionDenied"])
def test_node_out_of_reach_is_not_called_closed(tmp_path, reason: str) -> None:
    @on_floors
    def story(floors: Floors) -> None:
        is_denied = reason == "PermissionDenied"
        add_desk(floors, "pc", consent="default" if is_denied else "lab")
        floors.server.authorizer = lambda _, asked: not (is_denied and asked.resource == "nodes")
        line = [*FIVESPOT, "controller", "run", "--no-leader-elect", "--kubeconfig", floors.kubeconfig]
        stored, key = floors.server.world.store, (f"{MACHINES.plural}.{MACHINES.group}", ("default", "pc"))
        with subprocess.Popen(line) as process:
            try:
                wait_until(lambda: reason in str(stored.get(*key)), seconds=90, what=reason)
            finally:
                process.kill()
        floors.server.authorizer = None
        asked = floors.run("reclaim request pc")
        assert (asked.status, asked.out, "cannot" in asked.err) == (1, "", True)
        assert not {"NodeLeftAlone", "NodeOutOfReach"} & {*asked.codes()}  # the error has the cause
        assert bool(floors.annotated(RECLAIM_REASON, "nodes")) is is_denied
        done = floors.run("kill-switch pc")
        assert "cannot close its Node: " in done.out
        assert (done.status, "by hand" in done.err, "default/pc" in killed(floors)) == (1, True, True)

    story(tmp_path)


@pytest.mark.quick(0)
@on_floors
def test_kill_switch_warns_if_no_controller_leads(floors: Floors) -> None:
    line = "kill-switch tokyo/desk-1 --lease-namespace tokyo"
    assert floors.run(line).codes() == ["LeaseNotFound"]
    lease = {"metadata": {"name": LEADER_LEASE}, "spec": {}}
    floors.server.create("coordination.k8s.io/v1", "leases", lease, "tokyo")
    assert "by hand" in floors.run(line).remark("LeaseNotHeld").remedy


@pytest.mark.quick(0)
@on_floors
def test_each_command_warns_of_a_manifest_with_its_field(floors: Floors) -> None:
    machine = builders.scheduled_machine("git", killSwitch=False, reclaim={})
    machine["metadata"]["annotations"] = {OVERRIDE: "on", RECLAIM_RELEASE: "2026-01-01T00:00:00Z"}
    floors.add("tokyo", with_last_applied(machine), HELD)
    for line in ("reclaim release git", "override git off", "override git --clear", "kill-switch git"):
        warning = one_line(floors.run(f"{line} -n tokyo --dry-run").err, "from kubectl apply", "will undo")
        done = floors.run(f"{line} -n tokyo -o json")
        assert (done.status, f"Warning: {json.loads(done.out)['machines'][0]['warning']}") == (0, warning)
