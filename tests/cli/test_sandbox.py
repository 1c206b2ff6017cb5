"""`5spot sandbox` without a terminal: what it prints, and what it refuses."""

import asyncio
import io
from pathlib import Path

import pytest

from fivespot.cli.sandbox.demo import START
from fivespot.cli.sandbox.local_cluster.cluster import cluster
from fivespot.cli.sandbox.local_cluster.virtual_time import VirtualClock
from fivespot.cli.sandbox.table import View
from fivespot.cli.shared.printing.terminal import console
from fivespot.core.api.allowed import DEFAULT_GROUPS
from tests.cli.running import EXAMPLES, one_line, process, run, written
from tests.support import builders


@pytest.mark.slow
def test_half_an_hour_is_told_in_few_lines() -> None:
    done = process("sandbox", str(EXAMPLES), "--start", "2026-03-02T06:20:00Z", "--for", "30m")
    assert done.status == 0, done.err
    told = done.out.splitlines()
    assert len(told) <= 40
    assert told[1] == (
        "Created what the manifests lack: Namespace floor-2, lab, risk; Cluster floor-2, lab, risk; "
        "Secret floor-2-kubeconfig, lab-kubeconfig, risk-kubeconfig"
    )
    closing = (
        "  2026-03-02T06:30:00Z  Mon 06:30 Europe/London     ShuttingDown     floor-2/desk-7, "
        "floor-2/desk-9: "
    )
    assert [line for line in told if line.startswith(closing)]
    assert told[-1] == "Every machine did what its schedule says."


@pytest.mark.slow
def test_demo_has_a_reclaim_and_an_outage() -> None:
    done = process("sandbox", "--for", "8h")
    assert done.status == 0, done.out + done.err
    assert one_line(done.out, "T21:10", "EmergencyRemove", "desk-7")
    assert "cannot be read" in one_line(done.out, "T01:")
    assert sorted(line.partition(": ProviderNotFound: ")[0] for line in done.err.splitlines()) == [
        "Warning: floor-2/desk-7",
        "Warning: floor-2/desk-9",
    ]


def test_existing_file_is_not_replaced_by_the_kubeconfig(tmp_path: Path) -> None:
    file = tmp_path / "config"
    file.write_text("mine")
    fleet = written(tmp_path, builders.time_based())
    done = run("sandbox", fleet, "--write-kubeconfig", file)
    assert done.status == 1
    assert done.err.startswith(f"Error: {file} exists; name a new file with --write-kubeconfig, or delete")
    assert file.read_text() == "mine"


@pytest.mark.slow
def test_machines_join_with_mixed_api_versions(tmp_path: Path) -> None:
    machines = [
        builders.changed(
            builders.scheduled_machine(version),
            {
                "spec.infrastructureSpec.apiVersion": f"infrastructure.cluster.x-k8s.io/{version}",
                "spec.infrastructureSpec.spec.address": f"{version}.example.com",
            },
        )
        for version in ("v1beta1", "v1beta2", "v1alpha1")
    ]
    path = written(tmp_path, builders.time_based(), *machines)
    done = process("sandbox", str(path), "--start", "2026-03-02T17:30:00Z", "--for", "50m")
    assert done.out.splitlines()[-1] == "Every machine did what its schedule says.", done.out


def test_table_of_sixty_desks_fits_a_small_terminal() -> None:
    async def screen() -> str:
        clock, out = VirtualClock(START), io.StringIO()
        desks = [builders.scheduled_machine(f"a-very-long-name-of-a-trading-desk-{n}") for n in range(60)]
        async with cluster(clock) as here:
            here.serve_kinds(desks, DEFAULT_GROUPS)
            here.apply(desks)
            view = View(here.server.world.store, Path("kubeconfig"), 600, {})
            broken = {"type": "SpotScheduleResolved", "status": "False", "reason": "ProviderNotFound"}
            view.machines()[9][1]["status"] = {"phase": "Active", "conditions": [broken]}
            console(file=out, width=80).print(view.render(START, 80, 24))
        return out.getvalue()

    shown = asyncio.run(screen())
    assert len(shown.splitlines()) == 24
    assert one_line(shown, "60 machines", "1 with a broken provider")
    assert one_line(shown, "desk-9 ", "Active", "ProviderNotFound")


def test_run_without_a_length_is_refused() -> None:
    done = run("sandbox", "--for", "0s")
    assert done.status == 2
    assert "the end is not after the start" in done.err
