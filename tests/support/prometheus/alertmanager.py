"""A real Alertmanager on loopback, with the configuration that we ship."""

import json
import shutil
from typing import Any

import httpx

from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.processes import StoppedAtTheEnd, SupervisedProcesses
from tests.support.controlplane.waiting import wait_until
from tests.support.gobuild.programs import skip_or_fail
from tests.support.prometheus.around import Pager
from tests.support.prometheus.shipped import ALERTMANAGER


class Alertmanager(StoppedAtTheEnd):
    """An Alertmanager without peers, whose default receiver is its `pager`."""

    def __init__(self) -> None:
        program = shutil.which("prometheus-alertmanager") or skip_or_fail(
            "no Alertmanager: install the distribution's package prometheus-alertmanager"
        )
        self.pager = Pager()
        self.address = f"127.0.0.1:{free_ports(1)[0]}"
        self._processes = SupervisedProcesses()
        webhook = {"url": f"http://{self.pager.address}", "send_resolved": False}
        config = ALERTMANAGER | {
            "route": ALERTMANAGER["route"]
            | {"receiver": "people", "group_wait": "1s", "group_interval": "1s"},
            "receivers": [*ALERTMANAGER["receivers"], {"name": "people", "webhook_configs": [webhook]}],
        }
        (self._processes.folder / "config.yml").write_text(json.dumps(config))
        files = ("--config.file=config.yml", "--storage.path=data")
        self._processes.start(
            "alertmanager",
            [program, *files, f"--web.listen-address={self.address}", "--cluster.listen-address="],
        )
        wait_until(lambda: self._alerts() is not None, seconds=60, what="Alertmanager is ready", every=0.1)

    def inhibited(self) -> set[str]:
        """Return the names of the alerts that another alert silences."""
        return {it["labels"]["alertname"] for it in self._alerts() or () if it["status"]["inhibitedBy"]}

    def stop(self) -> None:
        self._processes.close()
        self.pager.stop()

    def _alerts(self) -> list[dict[str, Any]] | None:
        try:
            return httpx.get(f"http://{self.address}/api/v2/alerts", trust_env=False, timeout=240).json()
        except httpx.ConnectError:
            return None
