"""A loan destroys neither the owner's files, nor a k0s that was there first."""

import json

from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES
from tests.bench.fleets import SM
from tests.k0s.desk import K0sDesk
from tests.k0s.page import NAMESPACE
from tests.live.k0smotron.workstation import bootstrap, infrastructure
from tests.support.standins.cache import condition_of

FOLDER = "/srv/.k0s/kubelet"
CUT = bootstrap(args=[f"--kubelet-root-dir={FOLDER}"])


def test_file_beside_the_kubelets_folder_survives_a_loan(desk: K0sDesk) -> None:
    desk.host.shell("touch /srv/thesis")
    desk.describe(CUT)
    desk.open_window()
    desk.wait("is refused", lambda: condition_of(desk.get(SM), "Ready").get("reason") == "HarmfulReset")
    assert not desk.get(MACHINES)

    # Without its commands, the RemoteMachine is that of a loan in stored format 10.
    desk.join(CUT | infrastructure(cleanUpCommands=["true"]))
    patch = json.dumps({"spec": {"cleanUpCommands": None}})
    desk.rack.terminal.type(
        f"kubectl patch remotemachine {desk.name} -n {NAMESPACE} --type=merge -p '{patch}'"
    )
    assert (desk.host.root / FOLDER.lstrip("/")).exists()
    desk.close_window()
    desk.wait_until_out("Inactive")
    desk.require_reset()
    assert desk.host.shell("find /srv/thesis /srv/.k0s").split() == ["/srv/thesis", "/srv/.k0s"]


def test_k0s_that_was_there_first_survives_a_failed_join(desk: K0sDesk) -> None:
    # A loan without a reset leaves a running worker, which the next ScheduledMachine has never seen.
    desk.join(infrastructure(cleanUpCommands=["true"]))
    desk.type("kubectl delete sm")
    desk.wait_until_out(None)

    desk.describe()
    desk.wait(
        "fails to join", lambda: "failed to run command" in desk.get(SM).get("status", {}).get("message", "")
    )
    desk.close_window()
    desk.wait_until_out("Inactive")
    assert (desk.host.is_reset, desk.host.runs_k0s) == (False, True), desk.report()
    assert condition_of(desk.get(SM), "HostReset")["reason"] == "HostNotReset"

    # The command of the message repairs a host that is ours after all.
    desk.host.shell(condition_of(desk.get(SM), "HostReset")["message"].split("`")[1])
    desk.join()
