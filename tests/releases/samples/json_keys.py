"""The keys that the commands print with `-o json`. Only `simulate` has a schema, so the others run."""

import contextlib
import io
import itertools
import json
import sys
from collections.abc import Iterator
from typing import Any

import pytest

from fivespot.agent.main import main as agent
from fivespot.cli.main import main as fivespot
from tests.releases.samples import ENVIRONMENT, INPUTS, results

COMMANDS = {
    "diff": ("5spot diff fleet.yaml changed.yaml DAY", "5spot diff changed.yaml fleet.yaml DAY"),
    "doctor": ("5spot doctor CLUSTER",),
    "explain": (
        "5spot explain desk-1 -f fleet.yaml NOON",
        *(f"5spot explain {name} -n ns CLUSTER" for name in ("draining", "plain-held", "plain-tainted")),
    ),
    "history": ("5spot history -A CLUSTER", "5spot history -A --month this --by room CLUSTER"),
    "kill-switch": ("5spot kill-switch active plain-open --yes -n ns CLUSTER",),
    "lint": ("5spot lint unprotected.yaml",),
    "match": (
        "5spot-agent match --program init --proc-root proc",
        "5spot-agent match --program INIT --proc-root proc",
    ),
    "override": ("5spot override active overridden on -n ns CLUSTER",),
    "pool": ("5spot pool CLUSTER",),
    "reclaim": ("5spot reclaim status CLUSTER", "5spot reclaim release --all -A --dry-run CLUSTER"),
    "status": ("5spot status -A CLUSTER",),
    "uninstall": ("5spot uninstall CLUSTER",),
}


def _printed_json(arguments: list[str]) -> Any:
    out = io.StringIO()
    with pytest.MonkeyPatch.context() as patch, contextlib.redirect_stdout(out):
        patch.chdir(INPUTS)
        for variable, value in ENVIRONMENT.items():
            patch.setenv(variable, value)
        patch.setattr(sys, "argv", [*arguments, "-o", "json"])
        with contextlib.suppress(SystemExit):
            (fivespot if arguments[0] == "5spot" else agent)()
    return json.loads(out.getvalue())


def _paths(path: str, value: Any) -> Iterator[str]:
    if isinstance(value, dict):
        for key, child in value.items():
            yield f"{path}.{key}"
            yield from _paths(f"{path}.{key}", child)
    elif isinstance(value, list):
        for item in value:
            yield from _paths(f"{path}[]", item)


def json_keys() -> Iterator[str]:
    """Yield a line such as `json status $.attention[].fix` for each printed key."""
    printed = results(itertools.chain(*COMMANDS.values()), _printed_json)
    for name, lines in COMMANDS.items():
        for line in lines:
            yield from _paths(f"json {name} $", printed[line])
