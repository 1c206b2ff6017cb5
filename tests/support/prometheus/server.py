"""A real Prometheus on loopback, with TLS. It scrapes one metric once a second."""

import json
import signal
import ssl
from collections.abc import Sequence
from pathlib import Path
from typing import Any
from urllib.parse import quote
from urllib.request import HTTPSHandler, ProxyHandler, build_opener

from fivespot.cli.sandbox.apiserver.certs import Credential
from tests.support.controlplane.health import answers
from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.processes import StoppedAtTheEnd, SupervisedProcesses
from tests.support.controlplane.waiting import wait_until
from tests.support.prometheus.around import DeskExporter

_NAME = "prometheus"
_QUESTIONS = 'prometheus_http_requests_total{code="200",handler="/api/v1/query"}'


class PrometheusServer(StoppedAtTheEnd):
    """A Prometheus server, and the desk that it scrapes beside its other `jobs`.

    `config` adds or replaces sections of its configuration.

    Attributes:
        desk: the scraped target.
        url: the server's base URL.
    """

    def __init__(
        self, program: Path, credential: Credential, ca: bytes, jobs: Sequence[object] = (), **config: object
    ) -> None:
        self._program = program
        self._tls = ssl.create_default_context(cadata=ca.decode())
        self._http = build_opener(ProxyHandler({}), HTTPSHandler(context=self._tls))
        self._port = free_ports(1)[0]
        self.url = f"https://localhost:{self._port}"
        self.desk = DeskExporter()
        self._processes = SupervisedProcesses()
        self._folder = self._processes.folder
        target = {"job_name": "desk", "static_configs": [{"targets": [self.desk.address]}]}
        # Prometheus reads YAML, and JSON is valid YAML.
        self._write(
            "prometheus.yml",
            {"global": {"scrape_interval": "1s"}, "scrape_configs": [target, *jobs], **config},
        )
        self._write("web.yml", {"tls_server_config": {"cert_file": "tls.crt", "key_file": "tls.key"}})
        (self._folder / "tls.crt").write_bytes(credential.certificate)
        (self._folder / "tls.key").write_bytes(credential.key)
        self.start()

    def start(self) -> None:
        """Start the server with its earlier data, and wait until it is ready."""
        options = {
            "config.file": "prometheus.yml",
            "web.config.file": "web.yml",
            "web.listen-address": f"127.0.0.1:{self._port}",
            "storage.tsdb.path": "data",
            # An alert may fire before the server has discovered its Alertmanager.
            "rules.alert.resend-delay": "5s",
        }
        self._processes.start(
            _NAME, [str(self._program), *(f"--{name}={value}" for name, value in options.items())]
        )
        wait_until(
            lambda: answers(self._port, "/-/ready", self._tls),
            seconds=30,
            what="Prometheus is ready",
            every=0.1,
        )

    def stall(self) -> None:
        """Stop the process with SIGSTOP. The kernel still accepts connections, but nothing answers."""
        self._processes.send_signal(_NAME, signal.SIGSTOP)

    def go_on(self) -> None:
        """Continue after `stall`."""
        self._processes.send_signal(_NAME, signal.SIGCONT)

    def value(self, query: str) -> str | None:
        """Return the current value of a query, or None if the result is empty."""
        result = self.samples(query)
        return result[0]["value"][1] if result else None

    def samples(self, query: str, at: float | None = None) -> list[dict[str, Any]]:
        """Return the result of a query, now or at a Unix time."""
        return json.loads(self._get(f"/api/v1/query?query={quote(query)}&time={at or ''}"))["data"]["result"]

    def questions(self) -> int:
        """Return the number of successful queries by the server's own metric. Those of `value` count."""
        lines = (line.rpartition(" ") for line in self._get("/metrics").splitlines())
        counts = [int(float(value)) for name, _, value in lines if name.startswith(_QUESTIONS)]
        return sum(counts)

    def stop(self) -> None:
        self._processes.close()
        self.desk.stop()

    def _write(self, name: str, content: object) -> None:
        (self._folder / name).write_text(json.dumps(content))

    def _get(self, path: str) -> str:
        with self._http.open(f"{self.url}{path}", timeout=240) as response:
            text: str = response.read().decode()
        return text
