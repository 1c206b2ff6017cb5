"""One host of the rack with its machine: what people do to them, and the states that tests wait for."""

import json
import uuid
from collections.abc import Callable

from fivespot.adapters.kube.client.errors import AlreadyExists
from fivespot.adapters.kube.client.resources import DAEMON_SETS, NODES, PODS, Object, Resource
from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES
from fivespot.core import names
from fivespot.core.api.merge_patch import merged
from tests.bench.fleets import PROVIDERS, SM
from tests.k0s import page
from tests.k0s.page import NAMESPACE
from tests.k0s.rack import CREATED, Rack
from tests.live import product
from tests.live.k0smotron.workstation import bootstrap, infrastructure
from tests.support.controlplane.waiting import wait_until
from tests.support.k0s.worker import LOAD_IMAGE, SUDOER
from tests.support.node import pods
from tests.support.resources import BUDGETS
from tests.support.standins.cache import condition_of

WITH_SUDO = infrastructure(user=SUDOER, useSudo=True)
BARE_RESET = infrastructure(
    user=SUDOER, useSudo=True, cleanUpCommands=["systemctl stop k0sworker", "k0s reset"]
)
"""A user's own reset, which fails after `hide_k0s_from_sudo`."""
WORK = "sleep 1000000"
"""The program that each container of `tests.support.node.pods` runs."""


class K0sDesk:
    """A host, and the machine and the schedule of the same name."""

    def __init__(self, rack: Rack, number: int) -> None:
        self.rack = rack
        self.host = rack.workers[number]
        self.name = self.host.name
        self._number = number
        self._clusters = rack.clusters
        self._labels = {"desk": self.name}
        self._has_moved_data = False

    def describe(self, changes: Object | None = None) -> None:
        """Apply the machine of the page, with its own schedule and a merge patch of its spec."""
        _, machine = page.manifests(page.MACHINE, self.rack.version, self._number)
        machine["spec"]["schedule"]["name"] = self.name
        self.put(SM, merged(machine["spec"], changes or {}))

    def open_window(self) -> None:
        """Activate the schedule."""
        self.put(PROVIDERS, product.open_now(NAMESPACE)["spec"])

    def close_window(self) -> None:
        """Deactivate the schedule."""
        self.put(PROVIDERS, product.closed_now(NAMESPACE)["spec"])

    def join(self, changes: Object | None = None) -> None:
        """Apply the machine, open the window, and wait until the host has joined."""
        self.describe(changes)
        self.open_window()
        self.wait_until_joined()

    def type(self, command: str) -> str:
        """Run an administrator's command, with the machine's name and namespace at its end."""
        return self.rack.terminal.type(f"{command} {self.name} -n {NAMESPACE}")

    def move_data(self, folder: str) -> Object:
        """Point the agent to the credentials in a folder, and return the spec's change for `--data-dir`."""
        self.host.shell(f"5spot-agent install --kubeconfig {folder}/kubelet.conf")
        self._has_moved_data = True
        return bootstrap(
            args=[f"--data-dir={folder}"], preK0sCommands=[LOAD_IMAGE.replace("/var/lib/k0s", folder)]
        )

    def remove_clean_up_commands(self) -> None:
        """Leave the reset of the running loan to k0smotron."""
        self.type("""kubectl patch --type=merge -p '{"spec":{"cleanUpCommands":null}}' remotemachine""")

    def run_pods(self, *scripts: str, grace: int = 30) -> None:
        """Have a pod for each script scheduled to the host, and wait until their programs run."""
        expected = self.containers() + len(scripts)
        for script in scripts:
            self._create_in_child(PODS, self._pod(script, grace, self._labels))
        self.wait(
            "its pods run",
            lambda: (
                self.containers() == expected
                and sum(condition_of(it, "Ready").get("status") == "True" for it in self.pods()) == expected
            ),
        )

    def run_daemon(self) -> None:
        """Create a DaemonSet for this host, and wait until its program runs."""
        before = self.containers()
        labels = self._labels | {"role": "daemon"}
        pod = self._pod(pods.NEVER_ENDS, 30, labels)
        template = {"metadata": {"labels": labels}, "spec": pod["spec"]}
        spec = {"selector": {"matchLabels": labels}, "template": template}
        self._create_in_child(DAEMON_SETS, {"metadata": pod["metadata"], "spec": spec})
        self.wait("the DaemonSet's pod runs", lambda: self.containers() > before)

    def forbid_evictions(self) -> None:
        """Create a disruption budget that needs all pods of this host."""
        spec = {"minAvailable": len(self.pods()), "selector": {"matchLabels": self._labels}}
        self._create_in_child(
            BUDGETS, {"metadata": {"name": self.name, "labels": self._labels}, "spec": spec}
        )

    def put(self, kind: Resource, spec: Object) -> None:
        """Create its object of a kind, or replace the spec."""
        gateway = self._clusters.management
        try:
            self._clusters.call(
                gateway.create(kind, NAMESPACE, {"metadata": {"name": self.name}, "spec": spec})
            )
        except AlreadyExists:
            change = {"op": "replace", "path": "/spec", "value": spec}
            self._clusters.call(gateway.json_patch(kind, NAMESPACE, self.name, [change]))

    def get(self, kind: Resource) -> Object:
        """Return its object of a kind; an empty one if there is none."""
        return self._clusters.cache.get(kind, NAMESPACE, self.name)

    @property
    def phase(self) -> str | None:
        """The phase of the machine; None without a machine."""
        return self.get(SM).get("status", {}).get("phase")

    @property
    def annotations(self) -> dict[str, str]:
        """The annotations of the Node."""
        return self.get(NODES).get("metadata", {}).get("annotations", {})

    def pods(self) -> list[Object]:
        """Return the Node's pods, except those that are being deleted."""
        return [
            pod
            for pod in self._clusters.cache.all(PODS)
            if pod["spec"].get("nodeName") == self.name and "deletionTimestamp" not in pod["metadata"]
        ]

    def containers(self) -> int:
        """Return how many programs of pods run on the host, whatever the API says."""
        return self.host.pod_processes().count(WORK)

    def wait[T](self, what: str, check: Callable[[], T]) -> T:
        """Return the first true result of `check`. Fail with the state of the host and its objects."""
        try:
            return wait_until(check, seconds=60, what=f"{self.name}: {what}")
        except TimeoutError as error:
            raise AssertionError(f"{error}\n{self.report()}") from None

    def wait_until_joined(self) -> None:
        """Wait for an Active machine whose Node Cluster API knows, and whose agent watches."""
        self.wait(
            "has joined",
            lambda: (
                self.phase == "Active"
                and self.get(MACHINES).get("status", {}).get("phase") == "Running"
                and names.AGENT_HEARTBEAT in self.annotations
            ),
        )

    def end_the_night(self) -> None:
        """Deactivate the schedule, and wait until the host is out."""
        self.close_window()
        self.wait_until_out("Inactive")

    def wait_until_out(self, phase: str | None) -> None:
        """Wait until the machine has this phase, and its three objects and its Node are gone."""
        self.wait(
            f"is out and {phase}", lambda: self.phase == phase and not any(map(self.get, (*CREATED, NODES)))
        )

    def require_reset(self) -> None:
        """Check that nothing of the cluster runs on the host, or can start there."""
        left = (self.host.is_reset, self.host.runs_k0s, self.host.pod_processes())
        assert left == (True, False, []), self.report()

    def repair(self) -> None:
        """Undo all that a loan has left on the host and in the child cluster."""
        self.host.stop_java()
        self.host.end_mishaps()
        self.host.reset_by_hand()
        self.rack.terminal.in_child.type(f"kubectl delete daemonsets,pdb,pods --force -l desk={self.name}")

    def remove(self) -> None:
        """Delete the machine, and repair the host for the next test."""
        self.type("kubectl delete --ignore-not-found --timeout=6m sm")
        self.wait_until_out(None)
        self.repair()
        if self._has_moved_data:
            self.host.shell("5spot-agent uninstall", "python3 /root/5spot-agent.pyz install")

    def report(self) -> str:
        """Return the state of the host and its objects, for a failing test."""
        bodies = (*map(self.get, (SM, *CREATED, NODES)), *self.pods())
        logs = (self.rack.controller.log.read_text(), self.rack.k0smotron.infrastructure_log())
        return "\n".join(
            (
                *(f"{it.get('kind')}: {json.dumps(it.get('status'))}" for it in bodies if it),
                *self.host.processes(),
                *(line for log in logs for line in [it for it in log.splitlines() if self.name in it][-30:]),
                *map(self.host.journal, ("k0sworker", "5spot*")),
            )
        )

    def _pod(self, script: str, grace: int, labels: dict[str, str]) -> Object:
        return pods.pod(
            "default",
            f"{self.name}-{uuid.uuid4().hex[:8]}",
            does=script,
            grace=grace,
            labels=labels,
            nodeSelector={"kubernetes.io/hostname": self.name},
            tolerations=[{"key": names.LENT_LABEL_AND_TAINT, "operator": "Exists"}],
        )

    def _create_in_child(self, kind: Resource, body: Object) -> None:
        self._clusters.call(self._clusters.child.create(kind, "default", body))
