"""The agent on a Debian 13 with umask 077, `noexec` on /tmp, `hidepid=2`, and a proxy as its only way out."""

import select
import socket
import socketserver
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from threading import Thread
from urllib.parse import urlsplit

import pytest
import yaml

from fivespot.adapters.node.service import UNIT_NAME
from fivespot.agent.packaging.archive import build
from fivespot.core.names import AGENT_CONFIG_ANNOTATION, AGENT_LABEL
from tests.adapters.node.started import unique
from tests.live.own_node import register, requested
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.waiting import wait_until
from tests.support.nodeagent.systemd_host import SystemdHost, write_files

KUBECONFIG = "etc/kubernetes/kubelet.conf"
DROP_IN = f"etc/systemd/system/{UNIT_NAME}.d/override.conf"
INSTALL = "python3 /tmp/5spot-agent.pyz install"
CHECK = "5spot-agent check"
AS_OWNER = "runuser --user ann --"
HARDENING = """
mount -o remount,noexec /tmp
mount -o remount,hidepid=2 /proc
echo 127.0.0.1 api.corp.test >>/etc/hosts
useradd suite && useradd --groups suite ann
install -D /usr/bin/sleep /opt/suite/19/bin/solver
ln -s 19 /opt/suite/current && ln -s /opt/suite/current/bin/solver /usr/bin/solver
chown suite: /opt/suite && chmod 750 /opt/suite
"""


@pytest.fixture
def proxy(control_plane: ControlPlane) -> Iterator[str]:
    """The variable for a proxy that leads only to the API server."""

    class Tunnel(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            while self.rfile.readline().strip():
                pass
            with (
                suppress(OSError),
                socket.create_connection(("127.0.0.1", urlsplit(control_plane.url).port)) as api,
            ):
                self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
                other = {api: self.request, self.request: api}
                while data := (source := select.select(other, [], [])[0][0]).recv(65536):
                    other[source].sendall(data)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Tunnel) as server:
        server.daemon_threads = True
        Thread(target=server.serve_forever, daemon=True).start()
        yield f"HTTPS_PROXY=http://127.0.0.1:{server.server_address[1]}"
        server.shutdown()


@pytest.fixture
def host(start_systemd: type[SystemdHost], debian_13: Path) -> Iterator[SystemdHost]:
    with start_systemd(debian_13) as started:
        typed(started, HARDENING)
        (started.root / "tmp/5spot-agent.pyz").write_bytes(build())
        yield started


def typed(host: SystemdHost, script: str, status: int = 0) -> str:
    shell = ("env", "-i", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "sh", "-c")
    output = host.run(*shell, f"umask 077; (set -e; {script}) 2>&1; echo $?")
    print(f"$ {script}\n{output}")
    assert output.splitlines()[-1] == str(status)
    return output


def join(host: SystemdHost, plane: ControlPlane, name: str) -> None:
    register(plane, name)
    plane.kubectl("label", "node", name, f"{AGENT_LABEL}=enabled")
    plane.kubectl("annotate", "node", name, f'{AGENT_CONFIG_ANNOTATION}=programs = ["/usr/bin/solver"]')
    config = yaml.safe_load(plane.kubeconfig_text(f"system:node:{name}", ["system:nodes"]))
    (closed,) = free_ports(1)
    config["clusters"][0]["cluster"] |= {
        "server": f"https://api.corp.test:{closed}",
        "tls-server-name": "localhost",
    }
    write_files(host.root, {KUBECONFIG: yaml.safe_dump(config)})


def set_variable(host: SystemdHost, variable: str) -> None:
    write_files(host.root, {DROP_IN: f"[Service]\nEnvironment={variable}\n"})
    typed(
        host, f"systemctl daemon-reload; systemctl stop {UNIT_NAME}; systemctl --no-block start {UNIT_NAME}"
    )


def test_owner_reclaims_once_check_has_passed(
    host: SystemdHost, control_plane: ControlPlane, proxy: str
) -> None:
    name = unique()
    assert "Warning" not in typed(host, INSTALL)
    join(host, control_plane, name)
    assert f"Warning: {UNIT_NAME} cannot use its Node" in typed(host, f"{proxy} {INSTALL}")
    assert "FAILED  service" in typed(host, f"{proxy} {CHECK}", 1)
    set_variable(host, proxy)
    checked = typed(host, CHECK)
    assert "has not tested the right to patch" in checked
    assert "list the real path, /opt/suite/19/bin/solver" in checked
    assert "is lent to a cluster" in typed(host, f"{AS_OWNER} 5spot-agent status")
    assert requested(control_plane, name) is None
    typed(host, "systemd-run --uid=ann env solver 600")
    reason = wait_until(lambda: requested(control_plane, name), seconds=120, what="the request", every=0.5)
    assert reason == "process-match: /usr/bin/solver"
    typed(host, f"systemctl stop {UNIT_NAME}")
    assert "does not run" in typed(host, f"{proxy} {CHECK}", 1)
    assert "It is not known whether it is lent" in typed(host, f"{AS_OWNER} 5spot-agent status", 1)


@pytest.mark.ci(0)
def test_check_tells_a_fault_from_a_host_between_loans(
    host: SystemdHost, control_plane: ControlPlane, proxy: str
) -> None:
    name = unique()
    join(host, control_plane, name)
    typed(host, INSTALL)
    set_variable(host, f"{proxy} FIVESPOT_AGENT_SOCKET=/run/5spot/other")
    assert "cannot be asked" in typed(host, f"{proxy} {CHECK}")
    set_variable(host, proxy)
    assert f"is a typo, write {name}" in typed(host, f"{INSTALL} --node-name=dsek")
    assert "Warning" not in typed(host, f"{INSTALL} --node-name={name}")
    typed(host, f"chown ann /{KUBECONFIG}; chmod 600 /{KUBECONFIG}; systemctl restart {UNIT_NAME}")
    assert "Permission denied" in typed(host, INSTALL)
    assert "Permission denied" in typed(host, f"{proxy} {CHECK}", 1)
    typed(host, f"cp /{KUBECONFIG} /root/copy; {proxy} {CHECK} --kubeconfig=/root/copy")
    typed(host, f"chown root /{KUBECONFIG}; kill -STOP {host.agent_pid()}")
    assert "has not answered" in typed(host, f"{proxy} {CHECK}", 1)
    typed(host, f"kill -CONT {host.agent_pid()}")
    control_plane.kubectl("delete", "node", name)
    for reset in ("true", f"rm /{KUBECONFIG}"):
        assert "Warning" not in typed(host, f"{reset}; {INSTALL}")
        assert "ok      service" in typed(host, f"{proxy} {CHECK}", 1)
