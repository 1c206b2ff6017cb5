"""Keeps the settings of this computer's user from the tests: clusters, options, zone, locale and terminal."""

import os
import re
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

lazy from fivespot.adapters.kube.client.config.context import may_have_admin_kubeconfig

_USERS_VARIABLES = re.compile(
    r"FIVESPOT_(?!(SIZE|SEEDS?|NIGHTS_SEED|REQUIRE_LIVE|CONTROL_PLANE|PROVIDER_CRDS|K0S.*|BENCH_.*)$).*"
    r"|KUBECONFIG|KUBERNETES_.*|RECLAIM_.*|OPERATOR_.*|LEASE_.*|POD_NAME(SPACE)?|NODE_NAME|NOTIFY_SOCKET"
    r"|ENABLE_LEADER_ELECTION|METRICS_PORT|HEALTH_PORT|SKIP_HOST_ID_CHECK|CAPI_MACHINE_API_VERSION|RUST_LOG.*"
    r"|COLUMNS|LINES|(NO|FORCE)_COLOR|TTY_.*|LANGUAGE|LC_.*"
    r"|PYTHON|MAKEFLAGS"  # a test's own `make` must not replace the environment in which the tests run
)
SEED = int(os.environ.get("FIVESPOT_SEED") or 0)
_FIXED = {"TZ": "Atlantic/Reykjavik", "LANG": "C.UTF-8"}
"""The zone has the clock of UTC, but is a place: `init` takes no hours from a computer that is set to UTC."""
_LONGEST_TMPDIR = 16
"""The path of a Unix socket has at most 107 bytes, and the folders of pytest take most of them."""


def forget_settings() -> None:
    """Remove the variables that change what 5-Spot does or prints, and a long TMPDIR. Set zone and locale."""
    for name in [name for name in os.environ if _USERS_VARIABLES.fullmatch(name)]:
        del os.environ[name]
    os.environ.update(_FIXED)
    time.tzset()
    for name in ("TMPDIR", "TEMP", "TMP"):
        if len(os.path.realpath(os.environ.get(name, "/"))) > _LONGEST_TMPDIR:
            del os.environ[name]
    tempfile.tempdir = None


@contextmanager
def isolated_from_the_user() -> Iterator[None]:
    """Hide the user's home, proxies, agent and logind. Slow tests need the first two for pip and apt."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOME", "/nonexistent")
        if may_have_admin_kubeconfig():  # `init` would ask for it
            patch.setenv("KUBECONFIG", "/nonexistent/.kube/config")
        patch.setenv("FIVESPOT_AGENT_SOCKET", "/nonexistent/agent.sock")
        patch.setenv("DBUS_SYSTEM_BUS_ADDRESS", "unix:path=/nonexistent/bus")
        # It would hide a missing flush.
        patch.delenv("PYTHONUNBUFFERED", raising=False)
        for name in ("http_proxy", "https_proxy", "all_proxy", "no_proxy"):
            patch.delenv(name, raising=False)
            patch.delenv(name.upper(), raising=False)
        yield
