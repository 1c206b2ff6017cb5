"""The fleet of the benchmarks: what the real `5spot init` prints for a sheet of hosts with programs."""

import csv
import io
import json
from collections.abc import Iterable, Mapping

from fivespot.core.names import LAST_APPLIED
from tests.cli.running import process
from tests.support.builders import Manifest

OPTIONS = ("--on-unlock", "--timezone", "Europe/London", "--namespace", "default")
CLUSTER_API = ("--cluster", "grid", "--taint", "--k0s-version", "v1.34.0+k0s.0")
"""The further options for a sheet with addresses."""
STOCK_SCHEDULE = "out-of-hours"
TAINT = "node.5spot.finos.org/lent"
PROGRAMS = "java; excel"
_NO_CLUSTER = {"KUBECONFIG": "/nonexistent/.kube/config"}


def row(node: str, **cells: str) -> dict[str, str]:
    """Return the row of a plain Node. Without working hours, it follows STOCK_SCHEDULE."""
    return {"node": node, "programs": PROGRAMS, **cells}


def row_with_address(namespace: str, name: str) -> dict[str, str]:
    """Return the row of a host that joins through Cluster API. Its address cannot be resolved."""
    address = f"{name}.{namespace}.invalid"
    return {"name": name, "namespace": namespace, "address": address, "programs": PROGRAMS}


def sheet(rows: Iterable[Mapping[str, str]]) -> str:
    first, *others = rows
    text = io.StringIO()
    writer = csv.DictWriter(text, first)
    writer.writeheader()
    writer.writerows([first, *others])
    return text.getvalue()


def printed(rows: Iterable[Mapping[str, str]], *options: str) -> str:
    """Return the output of `init`, which reads no cluster."""
    ended = process("init", "-", *OPTIONS, *options, stdin=sheet(rows), env=_NO_CLUSTER)
    assert ended.status == 0, ended.err
    return ended.out


def objects(rows: Iterable[Mapping[str, str]], *options: str) -> tuple[list[Manifest], list[Manifest]]:
    """Return the schedules and the machines that `init` prints."""
    items = json.loads(printed(rows, *options, "--output", "json"))["items"]
    machines = [item for item in items if item["kind"] == "ScheduledMachine"]
    return items[: len(items) - len(machines)], machines


def applied(manifest: Manifest) -> Manifest:
    """Return a manifest as `kubectl apply` stores it."""
    annotations = {LAST_APPLIED: json.dumps(manifest)}
    return manifest | {"metadata": manifest["metadata"] | {"annotations": annotations}}
