"""`5spot sandbox` without a terminal: what it prints, and what it refuses."""

import subprocess
import sys
from pathlib import Path

from tests.cli.running import EXAMPLES, process, run, written
from tests.support import builders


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
        "  2026-03-02T06:30:00Z  Mon 06:30 Europe/London     ShuttingDown  floor-2/desk-7, floor-2/desk-9: "
    )
    assert [line for line in told if line.startswith(closing)]
    assert told[-1] == "Every machine did what its schedule says."


def test_missing_package_is_named_with_its_remedy() -> None:
    program = (
        "import sys; sys.modules['cryptography'] = None; from fivespot.cli.main import run; "
        f"sys.exit(run(['sandbox', {str(EXAMPLES)!r}]))"
    )
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (
        1,
        "Error: the package cryptography is missing; in the folder of 5-Spot's sources, run: pip install '.[sandbox]'\n",
    )


def test_existing_file_is_not_replaced_by_the_kubeconfig(tmp_path: Path) -> None:
    file = tmp_path / "config"
    file.write_text("mine")
    fleet = written(tmp_path, builders.time_based())
    done = run("sandbox", fleet, "--write-kubeconfig", file)
    assert done.status == 1
    assert done.err == f"Error: {file} exists; name a new file with --write-kubeconfig\n"
    assert file.read_text() == "mine"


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
