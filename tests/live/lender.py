"""The administrator of plain Nodes that are lent as in the trial, but without agents."""

import json
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path

import attrs

from fivespot.core.names import CONSENT_LABEL
from tests.cli.running import run
from tests.live import product
from tests.support.controlplane.controlplane import ControlPlane


@attrs.frozen
class Lender:
    plane: ControlPlane

    def command(self, *words: str) -> str:
        done = run(*words, "-n", "default", "--kubeconfig", self.plane.admin_kubeconfig)
        assert done.status == 0, done.err
        return done.out

    def change(self, kind: str, name: str, **spec: object) -> None:
        self.plane.kubectl("patch", kind, name, "--type=merge", "-p", json.dumps({"spec": spec}))

    def end_window_in(self, hours: float) -> None:
        now = datetime.now(UTC)
        schedule = product.schedule("default", now - timedelta(hours=2), now + timedelta(hours=hours))
        self.change("tbss", "out-of-hours", timezone="UTC", **schedule["spec"])

    def phase(self, name: str) -> str | None:
        return self.plane.get("sm", name).get("status", {}).get("phase")

    @contextmanager
    def lending(self, *nodes: str, folder: Path, **spec: object) -> Iterator[None]:
        """Create a machine for each Node, open a window of six hours, and run the controller."""
        product.install(self.plane)
        for node in nodes:
            self.plane.kubectl("label", "node", node, f"{CONSENT_LABEL}=default")
            self.plane.kubectl("apply", "-f", "-", input=self.command("init", "--nodes", node, "--taint"))
            self.change("sm", node, reclaim={}, **spec)
        self.end_window_in(6)
        controller = product.Process(
            [sys.executable, "-m", "fivespot", "controller", "run", "--with-providers"],
            folder / "controller.log",
            {"KUBECONFIG": str(self.plane.admin_kubeconfig)},
        )
        controller.start()
        try:
            yield
        finally:
            controller.stop()
            print(controller.log.read_text(), self.plane.kubectl("get", "sm,jobs,pods", "-o", "yaml"))
