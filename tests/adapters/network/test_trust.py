"""All TLS clients accept and refuse the same certificates, on each Python."""

import asyncio
import json
from contextlib import closing
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from fivespot.adapters.kube.client.errors import ApiError, ApiRequest
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import PODS
from fivespot.adapters.kube.client.service_account import single_context
from fivespot.adapters.prometheus.client import Prometheus
from fivespot.agent.kube.access import find_access
from fivespot.agent.kube.client import ApiClient
from fivespot.cli.sandbox.apiserver.certs import Credential, new_key, pem
from fivespot.core.provider.query import QueryError
from tests.adapters.kube.scripted import scripted, server_tls
from tests.adapters.prometheus.answers import answer_true


def issue(name, issuer=None, *, address=None, days_left=1):
    """Return a server's credential, or without `address` an authority's. Neither has a key usage."""
    key = new_key()
    subject = x509.Name.from_rfc4514_string(f"CN={name}")
    end = datetime.now(UTC) + timedelta(days=days_left)
    builder = (
        x509.CertificateBuilder(subject_name=subject, public_key=key.public_key(), serial_number=1)
        .issuer_name(x509.load_pem_x509_certificate(issuer.certificate).subject if issuer else subject)
        .not_valid_before(end - timedelta(days=2))
        .not_valid_after(end)
        .add_extension(x509.BasicConstraints(ca=address is None, path_length=None), critical=True)
    )
    if address:
        names = x509.SubjectAlternativeName([x509.IPAddress(ip_address(address))])
        builder = builder.add_extension(names, critical=False)
    signer = serialization.load_pem_private_key(issuer.key, None) if issuer else key
    certificate = builder.sign(signer, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)
    return Credential(certificate=certificate, key=pem(key))


ROOT = issue("root")
INTERMEDIATE = issue("intermediate", ROOT)
SERVER = issue("server", ROOT, address="127.0.0.1")
CASES = {
    "no key usage": (ROOT, SERVER, ""),
    "intermediate": (INTERMEDIATE, issue("server", INTERMEDIATE, address="127.0.0.1"), ""),
    "wrong authority": (issue("other"), SERVER, "signed certificate in certificate chain"),
    "wrong name": (ROOT, issue("server", ROOT, address="127.0.0.2"), "not valid for"),
    "expired": (ROOT, issue("server", ROOT, address="127.0.0.1", days_left=-1), "has expired"),
}
"""The trusted authority, the server's credential, and the refusal."""


async def controller(url, ca_file, kubeconfig):
    async with await Gateway.connect(kubeconfig=kubeconfig) as gateway:
        await gateway.merge_patch(PODS, "default", "p", {})


async def agent(url, ca_file, kubeconfig):
    with closing(ApiClient(lambda: find_access(str(kubeconfig)))) as client:
        await asyncio.to_thread(client.request, ApiRequest("get", "pods"), "/", json.load)


async def provider(url, ca_file, kubeconfig):
    async with Prometheus(url, ca_file=ca_file) as prometheus:
        await prometheus.query("up")


@pytest.mark.parametrize("client", [controller, agent, provider])
@pytest.mark.parametrize("is_named", [True, False], ids=["named authority", "the system's"])
@pytest.mark.parametrize("case", CASES)
def test_client_verifies_chain_name_and_dates(tmp_path, monkeypatch, client, is_named, case):
    authority, credential, refusal = CASES[case]
    ca_file = tmp_path / "ca.crt"
    ca_file.write_bytes(authority.certificate)
    # A named authority replaces those of the system, which would accept the server.
    (tmp_path / "system.crt").write_bytes((ROOT if is_named else authority).certificate)
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "system.crt"))

    async def scenario():
        async with scripted(answer_true, server_tls(credential, ROOT.certificate)) as server:
            cluster = {"server": server.url} | ({"certificate-authority": str(ca_file)} if is_named else {})
            (tmp_path / "config").write_text(json.dumps(single_context(cluster, {"token": "t"})))
            asking = client(server.url, ca_file if is_named else None, tmp_path / "config")
            if refusal:
                with pytest.raises((ApiError, QueryError)) as refused:
                    await asking
                assert refusal in f"{refused.value} {refused.value.__cause__}"
            else:
                await asking
            assert len(server.requests) == (0 if refusal else 1)

    asyncio.run(scenario())
