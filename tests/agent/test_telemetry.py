"""The agent's log, /readyz and /metrics."""

import io
import urllib.error
import urllib.request

import pytest

from fivespot.agent.telemetry import Telemetry


def test_only_a_change_is_logged() -> None:
    telemetry = Telemetry(as_json=False, stream=(log := io.StringIO()))
    for problem in ("", "down", "down", "", ""):
        telemetry.set_problem("node", problem, level="warning")
    for detector in (("poll", "a"), ("poll", "a"), ("poll", "b"), ("netlink", "b")):
        telemetry.use_detector(*detector)
    assert [it.partition(" ")[2] for it in log.getvalue().splitlines()] == [
        "warning down",
        "info node: ok",
        "info detector poll: a",
        "info detector poll: b",
        "info detector netlink: b",
    ]


def test_agent_is_unready_until_a_part_has_reported() -> None:
    telemetry = Telemetry(as_json=False, stream=io.StringIO())
    assert telemetry.page("/readyz")[0] == 503
    assert "fivespot_agent_ready 0\n" in telemetry.metrics()


def test_one_problem_makes_the_agent_unready(request: pytest.FixtureRequest) -> None:
    telemetry = Telemetry(as_json=False, stream=io.StringIO())
    server = telemetry.serve("127.0.0.1", 0)
    request.addfinalizer(server.server_close)
    request.addfinalizer(server.shutdown)
    port = server.server_address[1]
    telemetry.set_problem("node", "")
    for problem, ready in (("", 1), ("hidden", 0)):
        telemetry.set_problem("processes", problem)
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as page:
            assert f"fivespot_agent_ready {ready}\n" in page.read().decode()
    with pytest.raises(urllib.error.HTTPError, match="503") as refused:
        urllib.request.urlopen(f"http://127.0.0.1:{port}/readyz")
    refused.value.close()
