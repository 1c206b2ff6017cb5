"""A PrometheusSpotSchedule that names its server works only with the operator's server."""

import asyncio
from pathlib import Path
from typing import Any

import pytest
import yaml

from fivespot.adapters.prometheus.client import Prometheus
from fivespot.core.provider.prometheus import read_prometheus
from fivespot.core.provider.query import QueryError
from tests.adapters.kube.scripted import scripted
from tests.adapters.prometheus.answers import answer_true
from tests.cli.running import run
from tests.support import builders

TOKEN = {"bearerTokenSecretRef": {"name": "reader"}}
CA = {"tls": {"caSecretRef": {"name": "trust", "key": "ca.crt"}}}


def _query(url: str, **spec: Any) -> tuple[bool | str, int]:
    """Return the result or the refusal, and how many requests the servers `{ours}` and `{other}` got."""

    async def scenario() -> tuple[bool | str, int]:
        async with (
            scripted(answer_true) as ours,
            scripted(answer_true) as other,
            Prometheus(ours.url) as client,
        ):
            logic = read_prometheus(
                {"query": "up", "url": url.format(ours=ours.url, other=other.url), **spec}
            )
            try:
                result: bool | str = await client.run(logic.query)
            except QueryError as error:
                result = str(error).replace(ours.url, "{ours}").replace(other.url, "{other}")
            return result, len(ours.requests) + len(other.requests)

    return asyncio.run(scenario())


def test_url_of_the_operators_server_is_queried() -> None:
    assert _query("{ours}") == _query("{ours}/", tls={}) == (True, 1)


@pytest.mark.parametrize(
    ("url", "spec", "remedy"),
    [
        ("{other}", {}, "--prometheus-url {other}"),
        ("{ours}/$tenant", {}, "--prometheus-url '{ours}/$tenant'"),
        (
            "{ours}",
            TOKEN,
            "-token-file FILE (key value of Secret reader); then remove spec.bearerTokenSecretRef",
        ),
        ("{ours}", CA, "--prometheus-ca-file FILE (key ca.crt of Secret trust); then remove spec.tls"),
        ("{ours}", {"tls": {"serverName": "p"}}, "p as the host in --prometheus-url; then remove spec.tls"),
    ],
)
def test_own_server_or_credentials_send_nothing(url: str, spec: dict[str, Any], remedy: str) -> None:
    refusal, requests = _query(url, **spec)
    assert str(refusal).endswith(remedy)
    assert requests == 0


def test_migrate_turns_credentials_into_flags(tmp_path: Path) -> None:
    kept, file = {"query": "up", "url": "https://prometheus.example.com"}, tmp_path / "idle.yaml"
    metadata = {"name": "idle", "namespace": "lab"}
    file.write_text(
        yaml.safe_dump({**builders.prometheus(), "metadata": metadata, "spec": kept | TOKEN | CA})
    )
    done = run("migrate", file)
    assert (done.status, yaml.safe_load(done.out)["spec"]) == (0, kept)
    assert done.err == (
        "Warning: PrometheusSpotSchedule lab/idle loses spec.tls, spec.bearerTokenSecretRef; "
        "give the provider the flags below\n"
        "PrometheusSpotSchedule lab/idle: start `5spot provider run` with "
        "--prometheus-url https://prometheus.example.com, "
        "--prometheus-token-file FILE (key value of Secret reader), "
        "--prometheus-ca-file FILE (key ca.crt of Secret trust)\n"
    )
