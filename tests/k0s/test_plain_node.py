"""A permanent worker of k0s is lent as a plain Node, with the commands of the quick start."""

import re
from collections.abc import Iterator

import pytest

from fivespot.adapters.kube.client.resources import NODES
from tests.docs import sections
from tests.k0s.desk import K0sDesk
from tests.support.k0s.worker import LOAD_IMAGE
from tests.support.node.pods import ENDS_AT_ONCE, NEVER_ENDS


@pytest.fixture
def worker(desk: K0sDesk) -> Iterator[K0sDesk]:
    """The desk, which has joined by hand."""
    (desk.host.root / "etc/k0s.token").write_text(desk.rack.server.shell("k0s token create --role=worker"))
    desk.host.shell(LOAD_IMAGE, "k0s install worker --token-file /etc/k0s.token", "k0s start")
    desk.wait("has a Node", lambda: desk.get(NODES))
    yield desk
    desk.host.reset_by_hand()
    desk.rack.terminal.in_child.type(f"kubectl delete node {desk.name}")


def _for_the_host(line: str, address: str) -> str:
    """The host has neither a screen nor a name in DNS."""
    line = re.sub("--program .* --on-unlock", "--program java", line)
    return line.replace("desk-7", address) if line.startswith(("ssh", "scp")) else line


def test_plain_node_is_reclaimed_and_drained(worker: K0sDesk) -> None:
    terminal = worker.rack.terminal.in_child
    uid = worker.get(NODES)["metadata"]["uid"]
    wait_for = "kubectl wait sm/desk-7 --timeout=5m --for=jsonpath={.status.phase}="
    *install, run = sections.commands("trial.md", "Lend one host")
    terminal.type(*(_for_the_host(line, worker.host.address) for line in install))
    with terminal.keep_running(run, "plain-node.log"):
        terminal.type("5spot override desk-7 on --until 1h", f"{wait_for}Active")
        worker.run_pods(ENDS_AT_ONCE, NEVER_ENDS, grace=600)
        worker.host.start_java()
        terminal.type(f"{wait_for}Disabled")
        worker.wait("its pods have ended", lambda: not worker.host.pod_processes())

        worker.host.stop_java()
        terminal.type("5spot reclaim release desk-7", f"{wait_for}Active")
        worker.run_pods(ENDS_AT_ONCE, NEVER_ENDS, grace=3)
        terminal.type("5spot override desk-7 off", f"{wait_for}Inactive")
        assert worker.containers() == 0
        assert (worker.host.runs_k0s, worker.get(NODES)["metadata"]["uid"]) == (True, uid)
        terminal.type("kubectl delete sm desk-7 --timeout=5m")
