"""`controller run` or `provider run` as a process, on an API server that a test can stop."""

import contextlib
import json
import os
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import attrs
from anyio.from_thread import BlockingPortal, start_blocking_portal

from fivespot.core.api.kinds import KINDS, MANUAL, SCHEDULED_MACHINE, crd
from fivespot.core.names import CLOSED_TAINT, CONSENT_LABEL, SYSTEM_NAMESPACE
from tests.cli.floors import provider, reference
from tests.cli.running import FIVESPOT
from tests.support.command_server import command_server
from tests.support.controlplane.waiting import wait_until
from tests.support.desks import plain_desk
from tests.support.faultyapi import FakeApi

SECONDS = 120
"""For each wait: a busy machine may need long to start a process."""
LEASES = "leases.coordination.k8s.io"


@attrs.frozen
class ServiceCluster:
    """An API server in a thread, and the folder with its kubeconfig and the log of a command."""

    server: FakeApi
    portal: BlockingPortal
    folder: Path

    @property
    def kubeconfig(self) -> Path:
        return self.folder / "kubeconfig"

    @contextlib.contextmanager
    def running(
        self, line: str, env: Mapping[str, str] | None = None, command: Sequence[str] = FIVESPOT
    ) -> Iterator[subprocess.Popen[bytes]]:
        """Run a command. Standard output goes to the file `out`, and standard error to `log`."""
        arguments = [*command, *line.split(), "--kubeconfig", str(self.kubeconfig)]
        environment = {name: value for name, value in os.environ.items() if name != "KUBERNETES_SERVICE_HOST"}
        environment.update(env or {})
        with (
            (self.folder / "out").open("wb") as out,
            (self.folder / "log").open("wb") as log,
            subprocess.Popen(arguments, stdout=out, stderr=log, env=environment) as process,
        ):
            try:
                yield process
            finally:
                process.kill()

    def log(self) -> str:
        """Return the messages that were logged, one a line."""
        lines = (self.folder / "log").read_text().split("\n")[:-1]
        return "\n".join(json.loads(line)["message"] if line.startswith("{") else line for line in lines)

    def wait_for_log(self, text: str) -> None:
        wait_until(lambda: text in self.log(), seconds=SECONDS, what=f"the log has {text!r}")

    def stored(self, resource: str, namespace: str, name: str) -> Any:
        return self.server.world.store.get(resource, (namespace, name))

    def add_desk(self, name: str, *, active: bool = True) -> None:
        """Create a Node that consents, and its machine with a manual schedule."""
        status = {"conditions": [{"type": "Ready", "status": "True"}]}
        node = {"metadata": {"name": name, "labels": {CONSENT_LABEL: "default"}}, "status": status}
        machine = plain_desk(name, name, reclaim={}, schedule=reference(MANUAL.name, name))
        self.portal.call(self.server.create, "v1", "nodes", node)
        for kind, body in (
            (MANUAL, provider(MANUAL.name, name, active=active)),
            (SCHEDULED_MACHINE, machine),
        ):
            self.portal.call(self.server.create, kind.api_version, kind.plural, body, "default")

    def wait_for_phase(self, name: str, phase: str) -> None:
        def reached() -> bool:
            machine = self.stored(f"{SCHEDULED_MACHINE.plural}.{SCHEDULED_MACHINE.group}", "default", name)
            return bool(machine.get("status", {}).get("phase") == phase)

        wait_until(reached, seconds=SECONDS, what=f"{name} is {phase}")

    def is_closed(self, name: str) -> bool:
        taints = self.stored("nodes", "", name).get("spec", {}).get("taints") or ()
        return any(taint["key"] == CLOSED_TAINT for taint in taints)


@contextlib.contextmanager
def service_cluster(folder: Path) -> Iterator[ServiceCluster]:
    """Run an API server that has our CRDs, and the namespace of the Leases."""
    with start_blocking_portal() as portal, command_server(folder / "kubeconfig", portal) as server:
        server.install(map(crd, KINDS))
        server.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
        yield ServiceCluster(server, portal, folder)
