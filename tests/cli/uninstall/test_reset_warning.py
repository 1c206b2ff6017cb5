"""Which hosts `5spot uninstall` warns of."""

from typing import Any

import pytest

from fivespot.cli.uninstall.rules.deletions import deletion_of
from fivespot.cli.uninstall.rules.machine_deletion import reset_warning
from fivespot.core.decision.cluster_api.messages import host_unreachable
from tests.model.observations import UNREADABLE
from tests.support.builders import changed
from tests.support.desks import desks, nights, stored

_, LENT = stored([nights(), *desks(1)])
OUT = {"status.phase": "Inactive", "status.machineRef": None}
WITHOUT_CHECK = "you run `sudo systemctl stop k0sworker && sudo /usr/local/bin/k0s reset` on the host"


def warning(changes: dict[str, Any], *, keep: bool = False) -> str:
    return reset_warning(deletion_of(changed(LENT, changes), UNREADABLE, keep=keep))


def false(of_type: str, reason: str, message: str = "") -> dict[str, Any]:
    return {"status.conditions": [{"type": of_type, "status": "False", "reason": reason, "message": message}]}


def test_host_that_may_keep_its_kubelet_gets_the_command(subtests: pytest.Subtests) -> None:
    rows: list[tuple[dict[str, Any], str]] = [
        (OUT | false("HostReset", "HostUnreachable", host_unreachable("a", "K0sWorkerConfig")), "Node a"),
        (OUT | false("HostReset", "HostUnreachable", "of an earlier release"), "of an earlier release"),
        (OUT | false("HostReset", "HostUnreachable", WITHOUT_CHECK), "you run"),
        (false("Ready", "NodeNotReady"), "its Node is not Ready"),
        ({"status.shutdown": {"cause": "Provider"}}, "its removal has not finished"),
        ({"metadata.deletionTimestamp": "2026-03-02T18:00:00Z"}, "its removal has not finished"),
        ({"spec.killSwitch": True}, "its removal has not finished"),
    ]
    for changes, words in rows:
        with subtests.test(str(changes)):
            found = warning(changes)
            assert (found.startswith(words), found.count("k0s reset")) == (True, 1)
            assert found.count("check its address first") == 1


def test_other_hosts_get_no_warning() -> None:
    for changes in ({}, OUT | {"spec.killSwitch": True}, {"status": None}, {"status.conditions": "broken"}):
        assert warning(changes) == ""


def test_host_that_stays_gets_no_command_that_wipes_it() -> None:
    assert warning(false("Ready", "NodeNotReady"), keep=True) == ""
