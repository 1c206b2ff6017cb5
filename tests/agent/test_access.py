"""Where the agent finds its credentials."""

import asyncio
import json
import socket
import ssl
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from fivespot.adapters.kube.client.errors import Unavailable
from fivespot.agent.kube.access import NoAccess, NotJoined, find_access
from fivespot.agent.kube.client import NodeClient
from fivespot.core.errors import FivespotError
from tests.agent.kubeconfigs import kubeconfig
from tests.agent.nodes import Scene, node, run
from tests.support.certs import CertificateAuthority
from tests.support.faultyapi import fake_api
from tests.support.faultyapi.faults import Answer, Cut


def test_credentials_are_found_in_the_documented_order(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    option, variable, kubelet = (kubeconfig(tmp_path / name) for name in ("option", "variable", "kubelet"))
    monkeypatch.setenv("KUBECONFIG", variable)
    assert find_access(option, [kubelet]).context.origin == option
    assert find_access(None, [kubelet]).context.origin == variable
    monkeypatch.delenv("KUBECONFIG")
    assert find_access(None, [str(tmp_path / "k0s"), kubelet]).context.origin == kubelet
    with pytest.raises(NoAccess, match="name a kubeconfig with --kubeconfig"):
        find_access(None, [str(tmp_path / "k0s")])


def test_kubeconfig_of_a_balancer_is_used_once_it_appears(tmp_path: Path) -> None:
    places = [str(tmp_path / "balanced"), kubeconfig(tmp_path / "direct")]
    access = find_access(None, places)
    assert not access.outdated()
    kubeconfig(tmp_path / "balanced")
    assert (access.outdated(), find_access(None, places).context.origin) == (True, places[0])


@pytest.mark.parametrize("fault", [Cut(), Answer(503)])
def test_client_alternates_between_balancer_and_server(tmp_path: Path, fault: Answer | Cut) -> None:
    async def story(scene: Scene) -> None:
        async with fake_api(tls=True) as balancer:
            balancer.create("v1", "nodes", node())
            (tmp_path / "balanced").write_text(balancer.kubeconfig())
            places = [str(tmp_path / "balanced"), str(scene.kubeconfig)]
            with closing(NodeClient("desk-7", lambda: find_access(None, places))) as client:
                for down in (balancer, scene.api, balancer):
                    outage = down.faults.add(fault, times=None)
                    try:
                        await asyncio.to_thread(client.read)
                    except Unavailable:
                        assert await asyncio.to_thread(client.read)
                    outage.remove()

    run(story, tmp_path)


def test_node_name_follows_the_certificate_of_each_join(tmp_path: Path) -> None:
    authority, path = CertificateAuthority(), tmp_path / "kubelet.conf"
    client, named = (NodeClient(name, lambda: find_access(str(path))) for name in (None, "given"))
    with pytest.raises(NotJoined):
        client.current_name()
    for user, name in (
        ("system:node:desk-7", "desk-7"),
        ("system:node:floor-3.desk-70", "floor-3.desk-70"),
        ("admin", socket.gethostname().lower()),
    ):
        issued = authority.client(user, ["system:nodes"])
        (tmp_path / user).write_bytes(issued.key + issued.certificate)
        kubeconfig(path, **{"client-certificate": user, "client-key": user})
        assert (client.current_name(), named.current_name()) == (name, "given")


def test_replaced_token_file_makes_the_access_outdated(tmp_path: Path) -> None:
    (tmp_path / "token").write_text("old\n")
    access = find_access(kubeconfig(tmp_path / "kubeconfig", tokenFile="token"))
    assert (access.context.token, access.outdated()) == ("old", False)
    (tmp_path / "token").write_text("new\n")
    assert access.outdated()


def test_relative_kubeconfig_finds_the_files_beside_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("conf").mkdir()
    Path("conf/token").write_text("beside")
    assert find_access(kubeconfig(Path("conf/kubeconfig"), tokenFile="token")).context.token == "beside"


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (
            {"exec": {"command": "aws", "apiVersion": "client.authentication.k8s.io/v1beta1"}},
            "the agent does not support exec",
        ),
        ({"tokenFile": "token"}, "token cannot be read: No such file or directory"),
        ({"server": "tcp://10.0.0.1:6443"}, "write an address such as https://"),
        (
            {"server": "https://10.0.0.1", "client-certificate-data": "AAAA", "client-key-data": "AAAA"},
            "a certificate or key cannot be used",
        ),
    ],
)
def test_unusable_kubeconfig_is_refused_with_a_remedy(
    tmp_path: Path, content: dict[str, Any], message: str
) -> None:
    with pytest.raises(NoAccess, match=message):
        find_access(kubeconfig(tmp_path / "kubeconfig", **content))


def test_certificate_loads_without_memfd_create(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr("os.memfd_create", raising=False)
    issued = CertificateAuthority().client("system:node:desk-7", ["system:nodes"])
    path = kubeconfig(tmp_path / "kubeconfig", **{"client-certificate": "pem", "client-key": "pem"})
    (tmp_path / "pem").write_bytes(issued.key + issued.certificate)
    assert find_access(path).node_name == "desk-7"
    (tmp_path / "pem").write_bytes(issued.certificate)
    with pytest.raises(FivespotError, match="must be PEM, and belong together"):
        find_access(path)


def test_server_is_verified_and_key_may_have_its_own_file(tmp_path: Path) -> None:
    issued = CertificateAuthority().client("system:node:desk-7", ["system:nodes"])
    (tmp_path / "crt").write_bytes(issued.certificate.rstrip())
    (tmp_path / "key").write_bytes(issued.key)
    tls = find_access(
        kubeconfig(tmp_path / "config", **{"client-certificate": "crt", "client-key": "key"})
    ).tls
    assert (tls.verify_mode, tls.check_hostname) == (ssl.CERT_REQUIRED, True)


def test_only_the_balancer_has_a_fallback(tmp_path: Path) -> None:
    places = [kubeconfig(tmp_path / name) for name in ("balanced", "direct", "left over")]
    assert [find_access(it, places).fallback for it in (None, places[0])] == [places[1], ""]
    for place in places[:2]:
        Path(place).unlink()
        assert find_access(None, places).fallback == ""


def test_context_is_guessed_only_if_there_is_one(tmp_path: Path) -> None:
    path = Path(kubeconfig(tmp_path / "config"))
    content = json.loads(path.read_text()) | {"current-context": ""}
    path.write_text(json.dumps(content))
    assert find_access(str(path)).context.server == "https://10.0.0.1"
    content["contexts"].append(content["contexts"][0] | {"name": "b"})
    path.write_text(json.dumps(content))
    with pytest.raises(NoAccess, match="current-context"):
        find_access(str(path))
