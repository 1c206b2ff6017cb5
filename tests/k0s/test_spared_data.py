"""A loan destroys neither the owner's files, nor a k0s that was there first."""

import pytest

from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES
from tests.bench.fleets import SM
from tests.k0s.desk import K0sDesk
from tests.live.k0smotron.workstation import bootstrap, infrastructure
from tests.support.standins.cache import condition_of


@pytest.mark.parametrize(
    ("flag", "folder", "is_deleted"),
    [
        ("--kubelet-root-dir", "/srv/.k0s/kubelet", True),
        ("--kubelet-root-dir", "/raid", False),
        ("--data-dir", "/export", False),
    ],
)
def test_owners_file_survives_a_loan(desk: K0sDesk, flag: str, folder: str, is_deleted: bool) -> None:
    thesis = f"/{folder.split('/')[1]}/thesis"
    desk.host.shell(f"install -D /dev/null {thesis}")
    moved = desk.move_data(folder) if flag == "--data-dir" else bootstrap(args=[f"{flag}={folder}"])
    desk.describe(moved)
    desk.open_window()
    desk.wait("is refused", lambda: condition_of(desk.get(SM), "Ready").get("reason") == "HarmfulReset")
    assert not desk.get(MACHINES)

    # Without its commands, the RemoteMachine is that of a loan which a release without the rule has begun.
    desk.join(moved | infrastructure(cleanUpCommands=["true"]))
    desk.remove_clean_up_commands()
    assert (
        desk.host.root / folder.lstrip("/") / ("kubelet" if flag == "--data-dir" else "") / "pods"
    ).exists()
    desk.end_the_night()
    desk.require_reset()
    assert (desk.host.root / thesis.lstrip("/")).exists()
    assert (desk.host.root / folder.lstrip("/")).exists() != is_deleted


def test_k0s_that_was_there_first_survives_a_failed_join(desk: K0sDesk) -> None:
    # A loan without a reset leaves a running worker, which the next ScheduledMachine has never seen.
    desk.join(infrastructure(cleanUpCommands=["true"]))
    desk.type("kubectl delete sm")
    desk.wait_until_out(None)

    desk.describe()
    desk.wait(
        "fails to join", lambda: "failed to run command" in desk.get(SM).get("status", {}).get("message", "")
    )
    desk.end_the_night()
    assert (desk.host.is_reset, desk.host.runs_k0s) == (False, True), desk.report()
    assert condition_of(desk.get(SM), "HostReset")["reason"] == "HostNotReset"

    # The command of the message repairs a host that is ours after all.
    desk.host.shell(condition_of(desk.get(SM), "HostReset")["message"].split("`")[1])
    desk.join()
