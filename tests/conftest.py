"""Settings and fixtures of every test, and the marker `slow`."""

from __future__ import annotations

import signal
from pathlib import Path

import pytest
from hypothesis import HealthCheck, settings

pytest_plugins = [
    "tests.support.gobuild.pytest_plugin",
    "tests.support.controlplane.pytest_plugin",
    "tests.support.clusterapi.pytest_plugin",
    "tests.support.node.pytest_plugin",
    "tests.support.nodeagent.pytest_plugin",
    "tests.support.prometheus.pytest_plugin",
    "tests.support.provider_crds",
    "tests.support.shipped",
]

pytest.register_assert_rewrite("tests.live.k0smotron.cases")

SLOW_FOLDERS = {"crashes", "live", "packaging", "models"}

# A shell makes its background jobs ignore SIGINT. Child processes inherit that, and tests interrupt child processes.
signal.signal(signal.SIGINT, signal.default_int_handler)

# A busy machine makes an example slow. No test measures the time of an example.
settings.register_profile("unhurried", deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.load_profile("unhurried")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Mark the folders that `make test` leaves out, and run each live file on one worker: its tests share servers."""
    tests = Path(__file__).parent
    for item in items:
        folders = item.path.relative_to(tests).parts
        if not SLOW_FOLDERS.isdisjoint(folders):
            item.add_marker(pytest.mark.slow)
        if folders[0] == "live" and item.get_closest_marker("xdist_group") is None:
            item.add_marker(pytest.mark.xdist_group(item.path.stem))
