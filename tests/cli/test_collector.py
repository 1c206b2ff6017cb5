"""`5spot` postpones the garbage collector for its start only. Each test needs a process of its own."""

import sys

import pytest

from tests.cli.running import EXAMPLES
from tests.support.shipped import output_of

pytestmark = pytest.mark.quick(0)

PROGRAM = """
import atexit, gc, sys
from fivespot.cli.main import main

def collections():
    return sum(generation["collections"] for generation in gc.get_stats())

def report():
    {report}

threshold, before = gc.get_threshold(), collections()
atexit.register(report)
main()
"""


def after_lint(report: str) -> str:
    """Return what these statements print when a small `5spot lint` exits."""
    program = PROGRAM.format(report=report)
    return output_of(sys.executable, "-c", program, "lint", EXAMPLES / "lab.yaml").splitlines()[-1]


def test_small_command_collects_no_garbage() -> None:
    assert after_lint("print(collections() - before)") == "0"


def test_exit_has_no_modules_to_search() -> None:
    assert after_lint("print(any(found is vars(sys) for found in gc.get_objects()))") == "False"


def test_process_that_goes_on_gets_its_threshold_back() -> None:
    work = "objects = [[] for _ in range(200_000)]"
    assert after_lint(f"{work}; print(gc.get_threshold() == threshold, gc.callbacks)") == "True []"


def test_command_as_a_function_leaves_the_collector_alone() -> None:
    program = (
        "import gc; before = gc.get_threshold(); from fivespot.cli.main import run; run(['--version']);"
        "print(gc.get_threshold() == before, gc.callbacks)"
    )
    assert output_of(sys.executable, "-c", program).endswith("True []\n")
