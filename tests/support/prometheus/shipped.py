"""The files of deploy/monitoring, as the Prometheus Operator and Grafana pass them to Prometheus."""

import json
import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml

FOLDER = Path(__file__).parents[3] / "deploy" / "monitoring"
RULE_FILE = (FOLDER / "alerts.yaml").read_text().partition("\nspec:\n")[2]
RULES = [rule for group in yaml.safe_load(RULE_FILE)["groups"] for rule in group["rules"]]
ALERTS = {rule["alert"]: rule for rule in RULES if "alert" in rule and "covers" not in rule["labels"]}
"""The main rule of each alert. Those with the label `covers` repeat a name."""
PANELS = json.loads((FOLDER / "dashboard.json").read_text())["panels"]
ALERTMANAGER = yaml.safe_load((FOLDER / "alertmanager.yaml").read_text())


def panel_queries(time_range: str, namespace: str = ".+") -> dict[str, str]:
    """Return the query of each panel by its title, by default for all namespaces."""
    values = {"$__range": time_range, "$__rate_interval": "5m", "$namespace": namespace}
    queries = {}
    for panel in PANELS:
        (target,) = panel["targets"]
        queries[panel["title"]] = re.sub(r"\$\w+", lambda found: values[found[0]], target["expr"])
    return queries


def scrape_jobs(file: str, ports: Mapping[str, Sequence[int]]) -> list[dict[str, Any]]:
    """Return a job for each ServiceMonitor of a file. `ports` has loopback ports by the label `app`."""
    renamed = {"sourceLabels": "source_labels", "targetLabel": "target_label"}
    jobs = []
    for monitor in yaml.safe_load_all((FOLDER / file).read_text()):
        app, (endpoint,) = monitor["spec"]["selector"]["matchLabels"]["app"], monitor["spec"]["endpoints"]
        targets = [f"127.0.0.1:{port}" for port in ports[app]]
        jobs.append(
            {
                "job_name": app,
                "honor_labels": endpoint.get("honorLabels", False),
                "static_configs": [{"targets": targets, "labels": {"namespace": "5spot-system"}}],
                "metric_relabel_configs": [
                    {renamed.get(key, key): value for key, value in rule.items()}
                    for rule in endpoint.get("metricRelabelings", ())
                ],
            }
        )
    return jobs
