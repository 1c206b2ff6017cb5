"""Alerts and machine-hours on made-up series in promtool. tests/live/test_monitoring.py has real series."""

import re
from pathlib import Path

import pytest
import yaml

from tests.cli.running import ROOT
from tests.support.prometheus.promtool import promtool
from tests.support.prometheus.shipped import ALERTS, FOLDER, PANELS, RULES, panel_queries

CASES = Path(__file__).with_name("alert_cases.yaml").read_text()
TILES = {
    it["title"]: it["fieldConfig"]["defaults"]["thresholds"]["steps"] for it in PANELS if it["type"] == "stat"
}


@pytest.mark.quick(0)
def test_each_alert_fires_and_keeps_quiet(tmp_path: Path) -> None:
    assert set(re.findall(r"alertname: (\w+)", CASES)) == ALERTS.keys()
    cases = yaml.safe_load(CASES)
    for moment in (moment for test in cases["tests"] for moment in test["alert_rule_test"]):
        for alert in moment["exp_alerts"]:
            for key, text in ALERTS[moment["alertname"]]["annotations"].items():
                filled = text.replace("{{ $labels.namespace }}", alert["exp_labels"]["namespace"])
                alert["exp_annotations"].setdefault(key, filled)
    promtool(tmp_path, yaml.safe_dump(cases))


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "name", [name for name, it in ALERTS.items() if it["labels"]["severity"] == "critical"]
)
def test_critical_alert_turns_a_tile_red(name: str, tmp_path: Path) -> None:
    """A tile of the alert's own series does so, even if the reader has chosen another namespace."""
    (selector,) = re.findall(r"fivespot_\w+(?:\{.*?\})?", ALERTS[name]["expr"])
    queries = panel_queries("7d", namespace="another")
    (title,) = (title for title in TILES if selector in queries[title])
    bounds = ["-Inf", *(step["value"] for step in TILES[title][1:]), "Inf"]
    red = [step["color"] for step in TILES[title]].index("red")
    is_red = f"count(({queries[title]}) >= {bounds[red]} < {bounds[red + 1]})"
    tests = [
        {
            "interval": test["interval"],
            "input_series": test["input_series"],
            "promql_expr_test": [
                {
                    "expr": is_red,
                    "eval_time": moment["eval_time"],
                    "exp_samples": [{"labels": "{}", "value": 1}],
                }
            ],
        }
        for test in yaml.safe_load(CASES)["tests"]
        for moment in test["alert_rule_test"]
        if moment["alertname"] == name and moment["exp_alerts"]
    ]
    assert tests
    promtool(tmp_path, yaml.safe_dump({"tests": tests}))


def test_tile_without_data_is_not_green() -> None:
    """Grafana shows "No data" in the colour of the first step."""
    for title, steps in TILES.items():
        assert steps[0]["color"] != "green", title
        if "vector(0)" in panel_queries("7d")[title]:
            assert steps[1]["value"] > 0, title


def test_each_alert_has_a_link_and_a_command() -> None:
    for rule in (rule for rule in RULES if "alert" in rule):
        said = rule["annotations"]
        assert said["runbook"] == said["runbook_url"] == f"docs/runbook.md#{rule['alert'].lower()}"
        if rule["labels"]["severity"] != "none":
            assert re.search("run: (5spot|kubectl) ", said["description"])
            # A fixed label is not the namespace of the machines.
            assert ("-n {{" in said["description"]) == ("namespace" not in rule["labels"])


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
