"""docs/monitoring.md names every metric with its labels."""

import asyncio
import re
from datetime import UTC, datetime
from pathlib import Path

from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.adapters.kube.control.provider.controller import ProviderController
from fivespot.adapters.kube.runtime.election.election_state import Timing
from fivespot.adapters.kube.runtime.manager import Election, Process, lead
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.provider.kinds import PROVIDER_KINDS
from tests.support.clock import FakeClock
from tests.support.faultyapi import fake_api

PAGE = Path(__file__).parents[3] / "docs" / "monitoring.md"
NOON = datetime(2026, 3, 2, 12, tzinfo=UTC)


def _shown() -> set[str]:
    """Return the metrics of a process with every controller."""
    names: set[str] = set()

    async def scenario() -> None:
        async with fake_api() as server, server.gateway() as gateway:
            metrics, clock = Metrics(), FakeClock(NOON)
            MachineController(gateway, clock, metrics=metrics)
            for kind in PROVIDER_KINDS:
                ProviderController(gateway, clock, kind, clock_trusted_from=NOON, metrics=metrics)
            stop = asyncio.Event()
            stop.set()
            election = Election(enabled=False, name=None, namespace="x", timing=Timing())
            await lead(Process(gateway, stop, metrics), [], election=election, default_name="x")
            for family in metrics.registry.collect():
                suffix = "_total" if family.type == "counter" else "_info" if family.type == "info" else ""
                names.add(f"{family.name}{suffix}")

    asyncio.run(scenario())
    return {name for name in names if name.startswith("fivespot_")}


def test_docs_name_every_metric_and_no_other() -> None:
    page = PAGE.read_text().partition("### Metrics of the node agent")[0]
    said = set(re.findall(r"`(fivespot_\w+)`", page))
    assert said == _shown()
