"""`5spot doctor` names the volumes that only lent Nodes can mount, and spares the others."""

from typing import Any

import pytest

from fivespot.cli.doctor.rules.volumes import tied_volume_warnings, tied_volumes
from tests.support.builders import changed

ZONES = {"desk-1": "office", "desk-2": "office", "desk-3": "lab", "server": "lab"}
NODES = [{"metadata": {"name": name, "labels": {"host": name, "zone": zone}}} for name, zone in ZONES.items()]
DESKS = ZONES.keys() - {"server"}
VOLUME = {"metadata": {"name": "pv"}, "spec": {"claimRef": {"namespace": "home", "name": "photos"}}}


def on(key: str, *values: str, operator: str = "In") -> dict[str, Any]:
    return {"matchExpressions": [{"key": key, "operator": operator, "values": list(values)}]}


def tied(*terms: dict[str, Any]) -> dict[str, Any]:
    return {"spec.nodeAffinity.required.nodeSelectorTerms": list(terms)}


def messages(*volumes: dict[str, Any], claims: tuple[dict[str, Any], ...] = ()) -> list[str]:
    found = tied_volumes([changed(VOLUME, each) for each in volumes], NODES, DESKS)
    return [each.text for each in tied_volume_warnings(found, claims)]


AT_DESK = tied(on("host", "desk-1"))


def test_volume_is_named_if_only_desks_can_mount_it(subtests: pytest.Subtests) -> None:
    rows: list[tuple[dict[str, Any], str]] = [
        (AT_DESK, "pv of the claim home/photos is tied to desk-1:"),
        (AT_DESK | {"spec.claimRef": {}}, "pv without a claim is tied to desk-1:"),
        (tied(on("zone", "office")), "to desk-1, desk-2:"),
        (tied(on("host", "server", operator="NotIn")), "to desk-1, desk-2, desk-3:"),
        (tied(on("host", "desk-3", "gone")), "to desk-3:"),
        ({}, ""),
        (tied(on("zone", "lab")), ""),
        (tied(on("host", "desk-1"), on("host", "server")), ""),
        (tied(on("host", "gone")), ""),
        (AT_DESK | {"status.phase": "Released"}, ""),
    ]
    for changes, words in rows:
        with subtests.test(str(changes)):
            assert [words in each for each in messages(changes)] == ([True] if words else [])


@pytest.mark.parametrize(("owner", "named"), [("Pod", 0), ("StatefulSet", 1)])
def test_volume_that_ends_with_its_pod_is_spared(owner: str, named: int) -> None:
    claim = {"metadata": {"namespace": "home", "name": "photos", "ownerReferences": [{"kind": owner}]}}
    assert len(messages(AT_DESK, claims=(claim,))) == named


def test_long_report_is_cut_after_the_claims() -> None:
    found = messages(*[AT_DESK | {"spec.claimRef": {}}] * 20, AT_DESK)
    assert ("home/photos" in found[0], found[-1]) == (True, "and 11 more like this")
