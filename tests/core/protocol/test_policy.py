"""The agent's admission policy guards each key of the table by its writer, or this file says why not.

`tests/live/test_admission.py` sends the same rows to a real API server.
"""

import ast
import re

import pytest
import yaml

from fivespot.core.protocol.keys import TABLE, KeyLocation, Writer
from tests.cli.running import ROOT
from tests.core.protocol.guarded_keys import GUARDED, OF_CLOSING, OF_KUBELET, UNGUARDED

_POLICY, _ = yaml.safe_load_all((ROOT / "deploy/node-agent/admission.yaml").read_text())
_VARIABLES = {each["name"]: each["expression"] for each in _POLICY["spec"]["variables"]}
_LISTS = {
    (Writer.AGENT, KeyLocation.ANNOTATION): ["heartbeat"],
    (Writer.REQUESTER, KeyLocation.ANNOTATION): ["keys", "kept"],
    (Writer.CONTROLLER, KeyLocation.ANNOTATION): ["annotationsOfController", "list"],
    (Writer.CONTROLLER, KeyLocation.LABEL): ["labelsOfController"],
}


def keys_in(variable: str) -> list[str]:
    value = ast.literal_eval(_VARIABLES[variable].strip())
    return [value] if isinstance(value, str) else value


def test_policy_guards_each_key_by_its_writer() -> None:
    guards = [(key, *row) for row, lists in _LISTS.items() for each in lists for key in keys_in(each)]
    assert set(guards) == {(key.name, key.writer, key.place) for key in GUARDED}
    assert len(guards) == len(GUARDED)


def test_policy_and_exceptions_name_only_keys_of_the_table() -> None:
    named = re.findall(r"'([a-z.-]*5spot\.finos\.org/[^']+)'", " ".join(_VARIABLES.values()))
    assert {*named, *UNGUARDED} == {key.name for key in TABLE}


@pytest.mark.parametrize(("variable", "keys"), [("keysOfClosing", OF_CLOSING), ("keysOfKubelet", OF_KUBELET)])
def test_policy_has_only_the_exceptions_with_a_reason(variable: str, keys: set[str]) -> None:
    assert set(keys_in(variable)) == keys
