"""The source of the trigger `LOAD`: what it tells the watcher, with and without a limit on the Node."""

import io
import itertools
from pathlib import Path

import attrs

from fivespot.adapters.node.processor_time import processor_times
from fivespot.agent.daemon.monitors.load import Load
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.owner.load import BUSY
from fivespot.core.agent.owner.presence import Sign
from fivespot.core.protocol.request import Cause, cause_in
from tests.adapters.node.test_processor_time import V2, groups
from tests.core.agent.owner.test_presence import CLOSED

LIMITED = attrs.evolve(CLOSED, load_limit=0.5)


def source(mount: Path) -> Load:
    """Return a source whose ticks are 30 seconds apart."""
    status, clock = Telemetry(as_json=False, stream=io.StringIO()), itertools.count(0, 30)
    return Load(lambda: processor_times("user.slice", mount), status, clock.__next__)


def test_limit_on_the_node_turns_it_on_for_any_list(tmp_path: Path) -> None:
    load, found = source(tmp_path), []
    for node, seconds in ((CLOSED, 0), (LIMITED, 100), (LIMITED, 103), (LIMITED, 133), (CLOSED, 200)):
        groups(tmp_path, V2, {"user.slice": seconds})
        load.turn(node, listed=False)
        found.append((load.problem, load.sign, load.lasting_reason))
        assert ("1.00 cores over the last 30 s; the limit is 0.5" in load.detail) is (seconds == 133)
    off = (None, None, "")
    assert found == [off, ("", Sign.UNKNOWN, ""), ("", None, ""), ("", Sign.LOAD, BUSY), off]
    assert cause_in(BUSY) is Cause.PRESENCE


def test_load_that_is_not_measured_is_not_away(tmp_path: Path) -> None:
    load = source(tmp_path)
    for node, problem in ((None, None), (CLOSED, "no limit"), (LIMITED, "no control group")):
        load.turn(node, listed=True)
        # Without a limit, the problem keeps only a Node with `onLoad` closed.
        assert (load.sign, load.lasting_reason) == (None if node is CLOSED else Sign.UNKNOWN, "")
        assert load.problem is None if problem is None else problem in load.problem
