"""Each PromQL query of the manual and of the examples, in promtool."""

import re
from collections.abc import Iterator

import pytest
import yaml

from tests.cli.running import ROOT
from tests.docs.pages import PAGES, blocks, prose
from tests.support.prometheus.promtool import promtool

_INLINE = re.compile(
    r"\b(?:sum|count|min|max|avg|absent|rate|irate|increase|vector|topk|histogram_quantile|\w+_over_time)"
    r"(?: (?:by|without) ?)?\(|[\w)}\]] (?:[<>]=?|[=!]=) (?:bool )?[0-9.]+$|^\w+\{\w+(?:!?=|[=!]~)\""
)
"""A function of PromQL, a comparison with a number, or a selector."""


def _values_of_query(document) -> Iterator[str]:
    parts = document.items() if isinstance(document, dict) else ()
    for key, value in enumerate(document) if isinstance(document, list) else parts:
        yield from [value] if key in ("query", "expr") and isinstance(value, str) else _values_of_query(value)


def _in_yaml(text: str) -> list[str]:
    return list(_values_of_query(list(yaml.safe_load_all(text)))) if re.search("query:|expr:", text) else []


def _in_page(text: str) -> list[str]:
    return [
        *blocks(text, "promql"),
        *(query for block in blocks(text, "yaml") for query in _in_yaml(block)),
        *(code for code in re.findall("`([^`\n]+)`", prose(text)) if _INLINE.search(code)),
    ]


QUERIES = {
    " ".join(query.split())
    for files, find in ((PAGES, _in_page), (ROOT.glob("deploy/examples/**/*.yaml"), _in_yaml))
    for file in files
    for query in find(file.read_text())
}


def pod(name, phase, *, node="", owner="Job", unschedulable=False):
    """Return the series of kube-state-metrics for a pod."""
    labels = f'namespace="batch", pod="{name}"'
    return {
        **{
            f'kube_pod_status_phase{{{labels}, phase="{each}"}}': int(each == phase)
            for each in ("Pending", "Running", "Succeeded")
        },
        f'kube_pod_info{{{labels}, node="{node}", created_by_kind="{owner}"}}': 1,
        **({f"kube_pod_status_unschedulable{{{labels}}}": 1} if unschedulable else {}),
    }


def kueue(*, active=0, inadmissible=0, reserving=0, queue="desks", role="leader"):
    """Return the series of one replica of Kueue 0.19. An admitted Job counts only in `reserving`."""
    labels = f'cluster_queue="{queue}", replica_role="{role}"'
    return {
        f'kueue_pending_workloads{{{labels}, status="active"}}': active,
        f'kueue_pending_workloads{{{labels}, status="inadmissible"}}': inadmissible,
        f"kueue_reserving_active_workloads{{{labels}}}": reserving,
    }


DESK = {'kube_node_spec_taint{node="desk", key="node.5spot.finos.org/lent", effect="NoSchedule"}': 1}
CASES = {
    r"\(sum\(kube_pod_status_unschedulable.*": [
        ({}, {"{}": 0}),
        (pod("waits", "Pending", unschedulable=True), {"{}": 1}),
        (DESK | pod("attracted", "Running", node="desk"), {"{}": 1}),
        (DESK | pod("done", "Succeeded", node="desk"), {"{}": 0}),
        (DESK | pod("wrong-image", "Pending", node="desk"), {"{}": 0}),
        (DESK | pod("elsewhere", "Running", node="server"), {"{}": 0}),
        (DESK | pod("daemon", "Running", node="desk", owner="DaemonSet"), {"{}": 0}),
        (DESK | pod("static", "Running", node="desk", owner="Node"), {"{}": 0}),
    ],
    r"sum\(kueue_pending_workloads.*": [
        ({}, {}),
        (kueue(), {"{}": 0}),
        (kueue(active=1), {"{}": 1}),
        (kueue(inadmissible=1), {"{}": 1}),
        (kueue(reserving=1), {"{}": 1}),
        (kueue(reserving=1) | kueue(role="follower"), {"{}": 1}),
        (kueue() | kueue(queue="servers", inadmissible=1, reserving=1), {"{}": 0}),
    ],
    r"sum_over_time.*fivespot_machines_lent.*": [
        (
            {
                'fivespot_machines_lent{namespace="a", pod="leader"}': "0x9 3x119 0x9",
                'fivespot_machines_lent{namespace="a", pod="standby"}': 0,
            },
            {'{namespace="a"}': 6},
        )
    ],
    r".*increase\(fivespot_reclaims_total.*": [
        (
            {
                'fivespot_reclaims_total{namespace="a", rapid="false", pod="leader"}': "0x99 1x140",
                'fivespot_reclaims_total{namespace="a", rapid="false", pod="next"}': "0x199 1x40",
                'fivespot_reclaims_total{namespace="b", rapid="false", pod="leader"}': 0,
            },
            {'{namespace="a"}': 2, '{namespace="b"}': 0},
        )
    ],
    r"sum\(desk_busy\) == bool 0": [
        ({'desk_busy{desk="1"}': 0, 'desk_busy{desk="2"}': 0}, {"{}": 1}),
        ({'desk_busy{desk="1"}': 0, 'desk_busy{desk="2"}': 1}, {"{}": 0}),
    ],
    r"sum\(load\) < bool 1": [({"load": 0}, {"{}": 1}), ({"load": 1}, {"{}": 0})],
    "jobs > bool 5": [({"jobs": 6}, {"{}": 1}), ({"jobs": 5}, {"{}": 0}), ({}, {})],
    r"jobs or vector\(0\)": [({}, {"{}": 0})],
    "jobs > 5": [({"jobs": 6}, {"jobs": 6}), ({"jobs": 5}, {})],
}
"""For a pattern that matches one query: series for four hours, and the samples that it then returns."""


def test_each_query_has_cases() -> None:
    assert {query for query in QUERIES if not any(re.fullmatch(it, query) for it in CASES)} == set()


@pytest.mark.quick(0)
@pytest.mark.parametrize("pattern", CASES)
def test_query_returns_what_its_page_says(pattern, tmp_path) -> None:
    (query,) = (query for query in QUERIES if re.fullmatch(pattern, query))
    tests = [
        {
            "interval": "1m",
            "input_series": [
                {"series": name, "values": values if isinstance(values, str) else f"{values}x240"}
                for name, values in series.items()
            ],
            "promql_expr_test": [
                {
                    "expr": query,
                    "eval_time": "4h",
                    "exp_samples": [{"labels": labels, "value": value} for labels, value in samples.items()],
                }
            ],
        }
        for series, samples in CASES[pattern]
    ]
    promtool(tmp_path, yaml.safe_dump({"tests": tests}))


@pytest.mark.parametrize(
    "page",
    [
        "```promql\nup\n```",
        "```yaml\nspec:\n  query: |\n    up\n```",
        "Write `rate(errors[5m])`.",
        "Write `up == bool 0`.",
        'Write `up{job="a"}`.',
    ],
)
def test_new_query_on_a_page_is_found(page) -> None:
    assert len(_in_page(page)) == 1
