"""The controller gives the objects what a spec lacks: a complete reset, and the kubelet's start-up taint."""

from fivespot.core.names import AGENT_TAINT
from tests.k0s.desk import WITH_SUDO, K0sDesk
from tests.live.k0smotron.workstation import bootstrap
from tests.support.k0smotron.releases import V2
from tests.support.node.pods import NEVER_ENDS


def test_host_whose_sudo_does_not_find_k0s_is_reset(desk: K0sDesk) -> None:
    desk.host.hide_k0s_from_sudo()
    desk.join(WITH_SUDO)
    desk.run_daemon()
    desk.end_the_night()
    desk.require_reset()


def test_running_loan_gets_a_complete_reset(desk: K0sDesk) -> None:
    desk.host.hide_k0s_from_sudo()
    desk.join(WITH_SUDO)
    desk.run_daemon()
    before = desk.get(V2.remote_machines)["metadata"]
    desk.remove_clean_up_commands()
    desk.wait(
        "is patched",
        lambda: desk.get(V2.remote_machines)["metadata"]["generation"] == before["generation"] + 2,
    )
    assert (desk.get(V2.remote_machines)["metadata"]["uid"], desk.containers()) == (before["uid"], 1)
    desk.end_the_night()
    desk.require_reset()


def test_reset_works_without_systemctl(desk: K0sDesk) -> None:
    desk.join(WITH_SUDO)
    desk.run_daemon()
    with desk.host.without_systemctl():
        desk.end_the_night()
    desk.require_reset()


def test_moved_data_is_deleted_with_its_pods(desk: K0sDesk) -> None:
    desk.host.shell("install -D /dev/null /data/thesis")
    desk.join(desk.move_data("/data/k0s"))
    desk.run_daemon()
    desk.end_the_night()
    desk.require_reset()
    assert desk.host.shell("find /data").split() == ["/data", "/data/thesis"]


def test_kubelet_registers_with_the_startup_taint(desk: K0sDesk) -> None:
    states = desk.rack.clusters.nodes
    before = len(states)
    desk.join(bootstrap(args=["--taints=site=lab:PreferNoSchedule"]))
    first = next(node for _, node in states[before:] if node["metadata"]["name"] == desk.name)
    assert {AGENT_TAINT, "site"} <= {taint["key"] for taint in first["spec"]["taints"]}
    desk.run_pods(NEVER_ENDS, grace=1)
