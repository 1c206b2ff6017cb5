"""Which machines `5spot doctor` names before an upgrade, and which it spares."""

from pathlib import Path
from typing import Any

import attrs
import pytest
import yaml

from fivespot.cli.doctor.rules.upgrade import awaits_upgrade, upgrade_warnings
from fivespot.cli.shared.health.rules.checks import missing_fields
from fivespot.core.api.kinds import SCHEDULED_MACHINE, crd
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.reading import read_machine
from tests.releases.last import unpack
from tests.support.builders import changed, scheduled_machine
from tests.support.desks import plain_desk

STOPS, CLOSES, UNKNOWN, LOCKER = "no new pods", "not open again", "not show now", "report their lock"


def machine(agent: str, *, plain: bool = True, name: str = "desk-1", **reclaim: Any) -> MachineView:
    """`agent` is the reason of AgentReady during a loan; without one, the host is not lent."""
    spec = {"killIfCommands": ["steam"], **({"reclaim": reclaim} if reclaim else {})}
    made = plain_desk(name, **spec) if plain else scheduled_machine(name, **spec)
    status: dict[str, Any] = {"observedGeneration": 1}
    if agent:
        ready = {"type": "AgentReady", "status": "Unknown", "reason": agent}
        status |= {"lentSince": "2026-03-02T19:00:00Z", "conditions": [ready]}
    found = read_machine(
        changed(made, {"metadata.namespace": "lab", "metadata.generation": 1, "status": status})
    )
    assert found.spec is not None
    return found


def test_only_machines_that_may_stop_are_named(subtests: pytest.Subtests) -> None:
    edited = machine("AgentWatching")
    edited = attrs.evolve(edited, metadata=attrs.evolve(edited.metadata, generation=2))
    for name, view, words in (
        ("watched", machine("AgentWatching"), []),
        ("no list", read_machine(plain_desk("desk-1")), []),
        ("missing", machine("AgentNotSeen"), [STOPS]),
        ("silent", machine("AgentSilent"), [STOPS]),
        ("another list", machine("AgentOutdated"), [STOPS]),
        ("Cluster API", machine("AgentNotSeen", plain=False), [STOPS]),
        ("not required", machine("AgentNotSeen", requireAgent=False), []),
        ("required already", machine("AgentNotSeen", requireAgent=True), []),
        ("closed", machine(""), [UNKNOWN]),
        ("starting", machine("AgentStarting"), [UNKNOWN]),
        ("edited", edited, [UNKNOWN]),
        ("closed, with awayFor", machine("", onUnlock=True, awayFor="1m"), []),
        ("silent, with awayFor", machine("AgentSilent", awayFor="1m"), [STOPS]),
        ("no sleep lock", machine("AgentWithoutLogind", keepAwake=True), []),
        ("no logind", machine("AgentWithoutLogind", plain=False, onUnlock=True), [STOPS]),
        ("either", machine("AgentWithoutLogind", plain=False, onUnlock=True, keepAwake=True), [UNKNOWN]),
        ("onUnlock", machine("AgentWatching", onUnlock=True), [LOCKER]),
        ("onUnlock, closed", machine("", onUnlock=True), [UNKNOWN, LOCKER]),
        ("onUnlock, Cluster API", machine("AgentWatching", plain=False, onUnlock=True), []),
        ("onUnlock, not required", machine("AgentNotSeen", onUnlock=True, requireAgent=False), [CLOSES]),
    ):
        with subtests.test(name):
            found = [each.text for each in upgrade_warnings([view])]
            assert len(found) == len(words), found
            assert all(word in text for word, text in zip(words, found, strict=True)), found


def test_no_machine_of_a_large_fleet_is_left_out() -> None:
    (found,) = upgrade_warnings(machine("AgentSilent", name=f"desk-{number}") for number in range(40))
    assert len(found.machines) == 40
    assert found.text.endswith(", ".join(found.machines))


def test_only_the_crd_of_the_last_release_awaits_upgrade(tmp_path: Path) -> None:
    (released,) = (unpack(tmp_path) / "deploy/crds").glob("scheduledmachines.*")
    assert awaits_upgrade(missing_fields(SCHEDULED_MACHINE, yaml.safe_load(released.read_text())))
    assert not awaits_upgrade(missing_fields(SCHEDULED_MACHINE, crd(SCHEDULED_MACHINE)))
