"""k0smotron hides a failed reset. The controller and the agent report one."""

import shlex

from tests.bench.fleets import SM
from tests.docs import sections
from tests.k0s import page
from tests.k0s.desk import BARE_RESET, K0sDesk
from tests.support.k0smotron.hosts import COMMAND_FAILED
from tests.support.kubeadm.hosts import WITH_CONTROLLERS
from tests.support.node.pods import NEVER_ENDS
from tests.support.standins.cache import condition_of


def test_node_that_registers_again_shows_the_missed_reset(desk: K0sDesk) -> None:
    desk.join()
    desk.host.refuse_ssh()
    desk.end_the_night()
    assert condition_of(desk.get(SM), "HostReset") == {}
    desk.host.shell("systemctl restart k0sworker")
    desk.wait("reports the missed reset", lambda: condition_of(desk.get(SM), "HostReset"))
    desk.wait_until_out("Inactive")
    condition = condition_of(desk.get(SM), "HostReset")
    assert (condition["status"], condition["reason"]) == ("False", "NodeRegisteredAgain")


def test_failed_join_names_the_missed_reset(desk: K0sDesk) -> None:
    desk.host.hide_k0s_from_sudo()
    desk.join(BARE_RESET)
    desk.end_the_night()
    desk.open_window()
    desk.wait("fails to join", lambda: "failed to run command" in desk.get(SM)["status"]["message"])
    assert COMMAND_FAILED in desk.get(SM)["status"]["message"], "the stand-in has another error"
    assert "missed its last reset. k0smotron's log" in desk.get(SM)["status"]["message"]
    said = " ".join(desk.rack.terminal.type(f"5spot status -n {page.NAMESPACE} 2>&1 || true").split())
    assert "k0smotron's log" in said
    log = desk.rack.k0smotron.infrastructure_log().splitlines()
    assert any("failed to run command" in line and "k0s install worker" in line for line in log)

    # The removal of the failed Machine resets the host.
    desk.host.end_mishaps()
    desk.end_the_night()
    desk.require_reset()
    desk.join(BARE_RESET)


def test_owner_ends_the_pod_that_a_failed_reset_left(desk: K0sDesk) -> None:
    def advised() -> list[str]:
        answer = desk.host.shell("runuser --user owner 5spot-agent status || true")
        return [line.strip() for line in answer.splitlines() if line.startswith("  ")]

    desk.host.hide_k0s_from_sudo()
    desk.join(BARE_RESET)
    desk.run_daemon()
    desk.run_pods(NEVER_ENDS)
    desk.host.start_java()
    desk.wait_until_out("Disabled")
    assert (desk.containers(), desk.host.runs_k0s) == (1, False), desk.report()

    # The host's namespaces confine these commands to its own processes and cgroups.
    commands = desk.wait("the agent prints commands", advised)
    # A container's processes end with its first one. If kill then misses one, xargs exits with 123.
    desk.host.shell(shlex.join([WITH_CONTROLLERS, *sections.bash(*commands)]) + " || test $? = 123")
    desk.wait("the pod has ended", lambda: not desk.host.pod_processes())
    assert (desk.host.runs_java, desk.host.runs_k0s) == (True, False)
    desk.wait("the agent prints no commands", lambda: not advised())
