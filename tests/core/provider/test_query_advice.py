"""The PromQL that a message advises, in promtool."""

import re

import pytest
import yaml

from fivespot.core.library.linting.queries import query_advice
from fivespot.core.provider.prometheus import truth_of
from fivespot.core.provider.query import QueryError
from tests.support.prometheus.promtool import promtool


def remedies_for_nan(query: str) -> list[str]:
    """Return the query with each remedy of the message: in place of `QUERY`, or else appended."""
    with pytest.raises(QueryError) as refused:
        truth_of({"status": "success", "data": {"resultType": "scalar", "result": [1, "NaN"]}})
    codes = re.findall("`(.+?)`", str(refused.value))
    assert codes
    return [code.replace("QUERY", query) if "QUERY" in code else f"{query} {code}" for code in codes]


@pytest.mark.quick(0)
@pytest.mark.parametrize("query", ["waiting / slots", "scalar(waiting / slots)", "waiting / slots or other"])
def test_remedy_for_nan_gives_true_or_false(query, tmp_path) -> None:
    """False must be a sample of 0: with `onEmpty: Hold`, an empty result would keep the hosts lent."""
    tests = [
        {
            "interval": "1m",
            "input_series": [
                {"series": "waiting", "values": str(waiting)},
                {"series": "slots", "values": str(slots)},
            ],
            "promql_expr_test": [
                {"expr": remedy, "eval_time": "0m", "exp_samples": [{"labels": "{}", "value": value}]}
                for remedy in remedies_for_nan(query)
            ],
        }
        for waiting, slots, value in [(0, 0, 0), (0, 4, 0), (1, 4, 1), (1, 0, 1)]
    ]
    promtool(tmp_path, yaml.safe_dump({"tests": tests}))


@pytest.mark.parametrize("hold_if_empty", [False, True])
def test_remedy_for_nan_passes_lint(hold_if_empty) -> None:
    for remedy in remedies_for_nan("waiting / slots"):
        assert query_advice(remedy, hold_if_empty=hold_if_empty) is None
