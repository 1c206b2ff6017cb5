"""The annotation `5spot.finos.org/override` replaces the answer of the provider."""

from datetime import timedelta

import attrs
import pytest

from fivespot.core.decision.observation import Observation
from fivespot.core.decision.want.override import Override, override_of
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import OVERRIDE
from tests.model.observations import (
    GONE,
    HOUR,
    NOW,
    SECOND,
    at_rest,
    condition,
    down,
    follow,
    kinds,
    look,
    machine,
    provider,
    standing,
    up,
    warnings,
    with_meta,
)

ONE = "on until 2026-03-02T13:00:00Z"
"""An hour from NOW."""


def overridden(obs: Observation, text: str) -> Observation:
    """Return the observation with an override."""
    return with_meta(obs, annotations={OVERRIDE: text})


@pytest.mark.parametrize(
    ("text", "override"),
    [
        ("on", Override(active=True)),
        ("off", Override(active=False)),
        (ONE, Override(active=True, until=NOW + HOUR)),
        ("off until 2026-03-02T12:00:00.5Z", Override(active=False, until=NOW + timedelta(seconds=0.5))),
    ],
)
def test_override_is_read_and_written(text: str, override: Override) -> None:
    assert override_of({OVERRIDE: text}) == override
    assert override_of({OVERRIDE: str(override)}) == override


@pytest.mark.parametrize(
    "text", ["", "On", "true", "on until", "on until ", "on until 18:00",
        "on until 2026-03-02T18:00:00", "until 2h", "not off"]
)  # fmt: skip
def test_malformed_override_is_ignored_and_reported(text: str) -> None:
    assert isinstance(override_of({OVERRIDE: text}), InvalidSpec)
    usual = at_rest(up())
    decision = look(overridden(usual, text))
    assert (decision.groups, decision.status.phase) == ((), usual.machine.status.phase)
    assert condition(decision.status, "OverrideValid").reason == "OverrideIgnored"
    said = condition(decision.status, "Scheduled")
    assert (said.status, said.reason) == ("True", "ScheduleActive")
    assert (
        f"""metadata.annotations["{OVERRIDE}"]: '{text}' is refused: write "on", "off", or""" in said.message
    )


@pytest.mark.parametrize("text", ["off until 2026-03-12", "off until 2020-01-01", "Off", " off", '"off"'])
def test_mistyped_off_keeps_the_host_out_and_is_reported(text: str) -> None:
    obs, first = follow(overridden(up(), text))
    status = obs.machine.status
    assert (status.decided_by, status.next_transition) == ("Override", None)
    assert status.shutdown is not None
    assert status.shutdown.manner.value == "Graceful"
    assert condition(status, "OverrideValid").status == "False"
    assert warnings(first) == ["OverrideMistyped"]
    assert kinds(look(overridden(down(provider=provider()), text))) == []


def test_removal_of_a_mistyped_off_is_reported() -> None:
    obs = at_rest(overridden(down(), "off until monday"))
    assert warnings(look(with_meta(obs, annotations={}))) == ["OverrideRemoved"]


def test_malformed_override_causes_one_warning() -> None:
    obs, first = follow(overridden(up(), "on until 08:00"))
    later = look(attrs.evolve(obs, provider=GONE))
    assert [event.reason for event in (*first.events, *later.events)] == [
        "OverrideIgnored",
        "ProviderNotFound",
    ]


def test_override_on_creates_a_machine_without_an_answer() -> None:
    obs, decision = follow(overridden(down(provider=GONE), ONE))
    assert kinds(decision) == ["Create bootstrap", "Create infrastructure", "Create machine"]
    assert (obs.machine.status.decided_by, obs.machine.status.next_transition) == ("Override", NOW + HOUR)
    assert obs.machine.status.message == (
        "creating the machine; the override says on until 2026-03-02T13:00:00Z"
    )


def test_override_off_drains_before_it_deletes() -> None:
    _, decision = follow(overridden(up(), "off"))
    assert decision.groups == ()
    assert decision.status.shutdown is not None
    assert decision.status.shutdown.manner.value == "Graceful"
    assert decision.status.message == "leaving the cluster: the override says off"


def test_override_end_requeues_and_lets_the_provider_decide() -> None:
    obs = at_rest(overridden(up(provider=provider(active=False)), ONE))
    assert look(obs).wake_at == NOW + HOUR
    assert look(obs, NOW + HOUR - SECOND).status.decided_by == "Override"
    ended = look(obs, NOW + HOUR).status
    assert (ended.decided_by, ended.next_transition) == ("Provider", None)
    assert ended.shutdown is not None


def test_override_create_keeps_the_held_answer() -> None:
    """Usually, a create that is missing in status proves an active answer. Here, the override caused it."""
    resting = at_rest(down())
    obs, _ = follow(overridden(resting, "on"))
    created = standing(obs.machine, provider=GONE)
    for seen in (created, with_meta(created, annotations={})):
        spot = look(seen).status.spot_schedule
        assert spot is not None
        assert (spot.resolved, spot.active) == (False, False)


def test_provider_create_after_an_override_is_held() -> None:
    """The provider disappears before the next status write."""
    resting = at_rest(overridden(down(), "off"))
    cleared = attrs.evolve(with_meta(resting, annotations={}), provider=provider())
    obs, decision = follow(cleared)
    assert "Create machine" in kinds(decision)
    spot = look(standing(obs.machine, provider=GONE)).status.spot_schedule
    assert spot is not None
    assert (spot.resolved, spot.active) == (False, True)


@pytest.mark.parametrize("spec", [{}, {"enabled": False}], ids=["it decides", "a stronger rule decides"])
def test_removed_override_is_reported_once(spec):
    obs = with_meta(at_rest(down(machine(annotations={OVERRIDE: "off"}, **spec))), annotations={})
    obs, made = follow(obs)
    assert (warnings(made), warnings(look(obs))) == (["OverrideRemoved"], [])
    assert "the override says off" in made.events[0].message


def test_override_that_has_ended_is_removed_silently():
    obs = at_rest(down(machine(annotations={OVERRIDE: "off until 2026-03-02T12:30:00Z"})))
    assert warnings(look(with_meta(at_rest(obs, NOW + HOUR), annotations={}), NOW + HOUR)) == []


@pytest.mark.parametrize(
    ("opens", "ends"),
    [(None, NOW + HOUR), ("2026-03-02T14:00:00Z", NOW + HOUR), ("2026-03-02T12:30:00Z", None)],
)
def test_offer_ends_with_the_override_unless_a_window_opens(opens, ends):
    obs = up(provider=provider(False, nextTransitionTime=opens), keeps_record=True)
    assert look(overridden(obs, ONE)).status.record.offer_changes_at == ends
