"""One running control plane: start and stop it, connect to it, and read its audit log."""

import itertools
import json
import shutil
import signal
import ssl
from collections.abc import Callable, Mapping, Sequence
from http import HTTPStatus
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from tests.support.certs import CertificateAuthority
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS, Commands, Ports
from tests.support.controlplane.errors import ControlPlaneFailed
from tests.support.controlplane.health import answers
from tests.support.controlplane.kubeconfig import render
from tests.support.controlplane.kubectl import run_kubectl
from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.processes import StoppedAtTheEnd, SupervisedProcesses
from tests.support.controlplane.reading import Reader
from tests.support.controlplane.waiting import wait_until

_START_SECONDS = 90.0
"""The time for one program to become ready. It takes three seconds; the limit allows for a busy machine."""


# The first object that each controller creates.
# It proves that the controller works; the health check does not.
_FIRST_DEEDS = {
    "serviceaccount-controller": "/api/v1/namespaces/default/serviceaccounts/default",
    "root-ca-certificate-publisher-controller": "/api/v1/namespaces/default/configmaps/kube-root-ca.crt",
}


def _audit_event(line: bytes) -> dict[str, Any]:
    event = json.loads(line)
    if "dryRun=All" in event["requestURI"]:
        event["verb"] += " (dry run)"
    return event


class ControlPlane(StoppedAtTheEnd):
    """An etcd, a kube-apiserver and a kube-controller-manager that run from construction until `stop`.

    Args:
        programs: the folder of the executables (`binaries.find_or_build`).
        extra_apiserver_args: further flags of kube-apiserver; they override ours.
        controllers: the controllers that kube-controller-manager runs.
        extra_controller_manager_args: further flags of kube-controller-manager; they override ours.

    Raises:
        ControlPlaneFailed: a program died or did not become ready. The message ends with the tail of its log.
    """

    def __init__(
        self,
        programs: Path,
        *,
        extra_apiserver_args: Sequence[str] = (),
        controllers: Sequence[str] = DEFAULT_CONTROLLERS,
        extra_controller_manager_args: Sequence[str] = (),
    ) -> None:
        self._programs = programs
        self._controllers = tuple(controllers)
        self._authority = CertificateAuthority()
        self._numbers = itertools.count(1)
        self._audit_read = 0
        self._audit_events: list[dict[str, Any]] = []
        self._processes = SupervisedProcesses()
        self.folder = self._processes.folder
        """The folder for all files of the control plane; removed by `stop`."""
        self.ca_file = self.folder / "ca.crt"
        self._commands = Commands(programs, self.folder)
        try:
            self._commands.write_files(self._authority)
            self._tls = self._admin_tls()
            self._start_on_free_ports(extra_apiserver_args, extra_controller_manager_args)
        except BaseException:
            self.stop()
            raise

    def stop(self) -> None:
        """Stop the processes and remove the folder. A second call does nothing."""
        self._processes.close()

    @property
    def url(self) -> str:
        """The URL of the API server."""
        return f"https://127.0.0.1:{self._ports.apiserver}"

    @property
    def pids(self) -> Mapping[str, int]:
        """The process ids by name: etcd, kube-apiserver, kube-controller-manager, and supervisor."""
        return {**self._processes.pids, "supervisor": self._processes.supervisor_pid}

    def kubeconfig_text(self, user: str, groups: Sequence[str] = ()) -> str:
        """Return a kubeconfig for any user. A client certificate for the name is enough to be one."""
        return render(
            server=self.url,
            authority=self._authority.certificate,
            user=user,
            credential=self._authority.client(user, groups),
        )

    def kubeconfig(self, user: str, groups: Sequence[str] = ()) -> Path:
        """Write `kubeconfig_text` to a new file, and return its path."""
        path = self.folder / f"kubeconfig-{next(self._numbers)}.yaml"
        path.touch(mode=0o600)
        path.write_text(self.kubeconfig_text(user, groups))
        return path

    def kubectl(
        self,
        *args: str,
        input: str | None = None,  # noqa: A002 - as subprocess calls it
        check: bool = True,
        kubeconfig: Path | None = None,
    ) -> str:
        """Run kubectl as the administrator, or with another kubeconfig, and return its output.

        Raises:
            KubectlFailed: kubectl failed, and `check` is true.
        """
        program, chosen = [str(self._programs / "kubectl")], kubeconfig or self.admin_kubeconfig
        return run_kubectl(program, args, chosen, self.folder, text=input or "", check=check)

    def get(self, kind: str, name: str | None = None, *, namespace: str = "default", fields: str = "") -> Any:
        """Return an object, or None if it does not exist. Without a name, return all objects of a kind.

        `kind` is written as for kubectl, and `fields` is a field selector.

        Raises:
            ControlPlaneFailed: the server does not know the kind, or refuses the request.
        """
        return self._reader.get(kind, name, namespace, fields)

    def wait_for_definitions(self, *names: str) -> None:
        """Wait until these CRDs, or all, are served. `kubectl wait` fails if one has no conditions yet."""

        def established() -> bool:
            found = [self.get("crd", name.rpartition("/")[2]) for name in names] or self.get("crd")
            return all(
                any((it["type"], it["status"]) == ("Established", "True") for it in conditions or ())
                for conditions in (crd["status"].get("conditions") for crd in found)
            )

        wait_until(established, seconds=300, what="the CRDs are established")

    def audit_events(self) -> list[dict[str, Any]]:
        """Return all requests so far, oldest first, at level Metadata. A watch's start has an entry, too.

        A dry run writes nothing, so it has its own verb, such as `create (dry run)`.
        """
        if self._commands.audit_log.exists():
            with self._commands.audit_log.open("rb") as log:
                log.seek(self._audit_read)
                # Leave an incomplete last line for the next call.
                whole = log.read().rpartition(b"\n")[0]
            self._audit_read += len(whole) + (1 if whole else 0)
            self._audit_events += map(_audit_event, whole.splitlines())
        return list(self._audit_events)

    def kill(self, name: str) -> None:
        """Kill one process with SIGKILL, as if the power failed, and wait until it is dead."""
        self._processes.end(name, signal.SIGKILL)

    def send_signal(self, name: str, number: int) -> None:
        """Send one process a signal. After SIGSTOP, a server accepts connections but does not answer."""
        self._processes.send_signal(name, number)

    def restart(self, name: str, *extra_args: str) -> None:
        """Restart one process on the same port and with the same data, and wait until it is ready.

        A running process is stopped first. `extra_args` apply to this start only. They come last and override
        ours.
        """
        self._processes.end(name)
        self._processes.start(name, [*self._argv[name], *extra_args])
        self._await(name)

    def compact(self, revision: int) -> None:
        """Compact etcd's history up to a revision, as the API server does every five minutes.

        A revision is the resourceVersion of API objects.

        Raises:
            ControlPlaneFailed: etcd refuses, because the revision is already compacted or in the future.
        """
        self._ask_etcd("compaction", {"revision": str(revision)})

    def use_up_revisions(self, count: int) -> None:
        """Advance etcd's revision, as the other clients of a busy cluster do."""
        for _ in range(count):
            self._ask_etcd("put", {"key": "busy"})

    def snapshot(self) -> Path:
        """Return a copy of etcd's data."""
        self.send_signal("etcd", signal.SIGSTOP)
        try:
            return shutil.copytree(
                self._commands.etcd_data(self._ports), self.folder / f"snapshot-{next(self._numbers)}"
            )
        finally:
            self.send_signal("etcd", signal.SIGCONT)

    def restore(self, snapshot: Path) -> None:
        """Start all programs again with the data of a snapshot. Resource versions go back."""
        for name in reversed(self._argv):
            self.kill(name)
        shutil.rmtree(data := self._commands.etcd_data(self._ports))
        shutil.copytree(snapshot, data)
        for name in self._argv:
            self.restart(name)

    def _ask_etcd(self, operation: str, body: Mapping[str, str]) -> None:
        connection = HTTPConnection("127.0.0.1", self._ports.etcd_client, timeout=240)
        try:
            connection.request("POST", f"/v3/kv/{operation}", json.dumps(body))
            answer = connection.getresponse()
            said = answer.read().decode(errors="replace")
        finally:
            connection.close()
        if answer.status != HTTPStatus.OK:
            raise ControlPlaneFailed(f"etcd refuses the {operation} of {body}: {said}")

    def _start_on_free_ports(self, for_apiserver: Sequence[str], for_manager: Sequence[str]) -> None:
        tries = 5
        for left in reversed(range(tries)):
            self._ports = Ports(**dict(zip(Ports.__slots__, free_ports(4), strict=True)))
            try:
                self._start(for_apiserver, for_manager)
            except ControlPlaneFailed as error:
                # Another program has taken the port since `free_ports` found it. Try others.
                if not left or "address already in use" not in str(error):
                    raise
                for name in reversed(self._processes.pids):
                    self._processes.end(name)
            else:
                return

    def _start(self, for_apiserver: Sequence[str], for_manager: Sequence[str]) -> None:
        self.admin_kubeconfig = self.kubeconfig("admin", ["system:masters"])
        """The kubeconfig of the administrator, whose requests are always allowed."""
        self._reader = Reader(self._ports.apiserver, self._tls)
        manager = self.kubeconfig("system:kube-controller-manager")
        self._argv = {
            "etcd": self._commands.etcd(self._ports),
            "kube-apiserver": self._commands.apiserver(self._ports, for_apiserver),
            "kube-controller-manager": self._commands.controller_manager(
                self._ports, manager, self._controllers, for_manager
            ),
        }
        for name, argv in self._argv.items():
            self._processes.start(name, argv)
            self._await(name)

    def _await(self, name: str) -> None:
        ready = self._is_ready(name)

        def ready_or_dead() -> bool:
            if (code := self._processes.returncode(name)) is not None:
                raise ControlPlaneFailed(f"{name} ended with {code}:\n{self._processes.log(name)}")
            return ready()

        try:
            wait_until(ready_or_dead, seconds=_START_SECONDS, what=f"{name} ready")
        except TimeoutError as error:
            raise ControlPlaneFailed(f"{error}:\n{self._processes.log(name)}") from error

    def _is_ready(self, name: str) -> Callable[[], bool]:
        ports = self._ports
        if name == "etcd":
            return lambda: answers(ports.etcd_client, "/health")
        if name == "kube-apiserver":
            return lambda: answers(ports.apiserver, "/readyz", self._tls)
        deeds = [path for controller, path in _FIRST_DEEDS.items() if controller in self._controllers]
        return lambda: (
            answers(ports.controller_manager, "/healthz", self._tls)
            and all(answers(ports.apiserver, path, self._tls) for path in deeds)
        )

    def _admin_tls(self) -> ssl.SSLContext:
        admin = self._authority.client("admin", ["system:masters"])
        both = self.folder / "admin.pem"
        both.write_bytes(admin.certificate + admin.key)
        context = ssl.create_default_context(cafile=self.ca_file)
        context.load_cert_chain(both)
        return context
