"""Alerts and machine-hours on made-up series in promtool. tests/live/test_monitoring.py has real series."""

import re
from pathlib import Path

import pytest
import yaml

from tests.cli.running import ROOT
from tests.support.prometheus.promtool import promtool
from tests.support.prometheus.shipped import ALERTS, FOLDER, panel_queries

CASES = Path(__file__).with_name("alert_cases.yaml").read_text()


@pytest.mark.quick(0)
def test_each_alert_fires_and_keeps_quiet(tmp_path: Path) -> None:
    assert set(re.findall(r"alertname: (\w+)", CASES)) == ALERTS.keys()
    promtool(tmp_path, CASES)


def test_each_alert_has_a_namespace() -> None:
    for name, rule in ALERTS.items():
        assert "namespace" in rule["labels"] or re.match(r"max by \([^)]*namespace", rule["expr"]), name


def test_each_alert_is_in_the_runbook() -> None:
    assert re.findall(r"^## (FiveSpot\w+)", (ROOT / "docs" / "runbook.md").read_text(), re.MULTILINE) == list(
        ALERTS
    )


def test_manual_has_the_query_of_the_dashboard() -> None:
    query = panel_queries("7d")["Machine-hours lent"].replace('{namespace=~".+"}', "")
    assert query in (ROOT / "docs" / "monitoring.md").read_text()


@pytest.mark.quick(0)
def test_machine_hours_survive_changes_of_leader(tmp_path: Path) -> None:
    """Each namespace lends 3 machines for 2 hours."""
    leaders = {
        "steady": ["0x9 3x119 0x9"],
        "overlap": ["0x9 3x59", "_x68 3x61 0x9"],
        "outage": ["0x9 3x29 stale", "_x90 3x39 0x9"],
        "replaced-near-the-end": ["0x9 3x117 stale", "_x129 3 0x9"],
    }
    series = [
        {"series": f'fivespot_machines_lent{{namespace="{name}", pod="{pod}"}}', "values": values}
        for name, pods in leaders.items()
        for pod, values in enumerate(pods)
    ]
    hours = [{"labels": f'{{namespace="{name}"}}', "value": 6} for name in leaders]
    question = {"expr": panel_queries("4h")["Machine-hours lent"], "eval_time": "4h", "exp_samples": hours}
    test = {"interval": "1m", "input_series": series, "promql_expr_test": [question]}
    promtool(tmp_path, yaml.safe_dump({"tests": [test]}))


@pytest.mark.quick(0)
@pytest.mark.parametrize("file", ["servicemonitor.yaml", "servicemonitor-finos.yaml"])
def test_monitors_select_our_services(file: str) -> None:
    monitors = yaml.safe_load_all((FOLDER / file).read_text())
    for monitor, folder in zip(monitors, ("controller", "providers"), strict=True):
        objects = yaml.safe_load_all((ROOT / "deploy" / folder / "deployment.yaml").read_text())
        (service,) = (found for found in objects if found["kind"] == "Service")
        assert monitor["metadata"]["namespace"] == service["metadata"]["namespace"]
        assert monitor["spec"]["selector"]["matchLabels"].items() <= service["metadata"]["labels"].items()
        assert monitor["spec"]["endpoints"][0]["port"] in [port["name"] for port in service["spec"]["ports"]]
