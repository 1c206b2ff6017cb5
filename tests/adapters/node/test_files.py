"""A file that cannot be checked is not a missing one, on any Python."""

import re

import pytest

from fivespot.adapters.kube.client.service_account import in_cluster
from fivespot.adapters.node.files import exists, is_missing
from tests.cli.running import ROOT

TOO_LONG = "x" * 300
"""Not even root can check a file with this name."""


def test_only_a_proven_absence_is_missing(tmp_path):
    (tmp_path / "file").touch()
    (tmp_path / "dangling").symlink_to("absent")
    (tmp_path / "loop").symlink_to("loop")
    absent = ["absent", "dangling", "loop", "file/below", "nul\0"]
    assert [name for name in ["file", ".", TOO_LONG, *absent] if is_missing(tmp_path / name)] == absent


def test_exists_raises_if_it_cannot_check(tmp_path):
    with pytest.raises(OSError, match="too long"):
        exists(tmp_path / TOO_LONG)


def test_pod_keeps_an_account_that_it_cannot_check(tmp_path, monkeypatch):
    """Otherwise it would use other credentials, or trust the system's authorities."""
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", "1")
    assert in_cluster(tmp_path) is None
    assert "certificate-authority" in in_cluster(tmp_path / TOO_LONG).kubeconfig["clusters"][0]["cluster"]


def test_no_source_tests_a_file_with_pathlib():
    # `entry` is a result of os.scandir.
    call = re.compile(r"(?<!\bentry)\.(exists|is_(file|dir|symlink|socket|fifo|mount|\w+_device))\(\)")
    sources = (path for top in ("adapters", "agent", "cli") for path in (ROOT / top).rglob("*.py"))
    assert [path for path in sources if call.search(path.read_text())] == [], "see adapters/node/files.py"
