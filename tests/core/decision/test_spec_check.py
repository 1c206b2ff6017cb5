"""The strict dry run of a spec."""

import attrs
import pytest

from fivespot.core.decision.actions import Part
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.manifest import creations
from fivespot.core.decision.spec_check import DryRunError, result_of
from tests.core.decision.observations import (
    CACHED,
    HOUR,
    NOW,
    actions,
    at_rest,
    condition,
    down,
    follow,
    kinds,
    look,
    machine,
    provider,
    reason,
    standing,
    told,
    warnings,
    with_meta,
)

_TYPO = 'strict decoding error: unknown field "spec.usesudo"'
_CREATES = ["Create bootstrap", "Create infrastructure", "Create machine"]


def _answered(obs, message=None, **more):
    view = obs.machine
    create = creations(view.metadata, view.spec, view.made_of, "v1beta2")[1]
    errors = [DryRunError(create=create, message=message, **more)] if message else []
    return attrs.evolve(obs, spec_check=Present(result_of(view, errors, NOW)))


def _restarted(obs, **parts):
    return attrs.evolve(at_rest(obs), spec_check=CACHED, **parts)


def test_spec_is_checked_once_for_each_change_of_its_objects():
    assert look(down(spec_check=CACHED)).check_spec
    obs = _restarted(_answered(down()))
    assert condition(obs.machine.status, "SpecAccepted").status == "True"
    assert not look(told(obs, priority=1), NOW + HOUR).check_spec
    assert look(told(obs, version="v1.31.0")).check_spec
    assert look(told(obs, machineTemplate={"labels": {"a": "b"}})).check_spec


def test_creation_waits_for_the_first_dry_run():
    assert look(down(provider=provider(), spec_check=CACHED)).confirm == (Part.SPEC_CHECK,)


def test_typo_warns_at_noon_and_creates_nothing_at_night():
    obs, made = follow(_answered(down(), _TYPO))
    assert warnings(made) == ["UnknownFields"]
    assert "spec.infrastructureSpec.spec.usesudo" in condition(made.status, "SpecAccepted").message
    night = _restarted(obs, provider=provider())
    assert (kinds(look(night)), reason(look(night))) == ([], "UnknownFields")
    assert look(night, NOW + HOUR).check_spec


def test_typo_from_before_the_upgrade_joins_until_edited():
    obs, made = follow(_answered(_restarted(_restarted(down())), _TYPO))
    assert warnings(made) == ["UnknownFields"]
    night = _restarted(obs, provider=provider())
    assert [create.strict for create in actions(look(night))] == [False] * 3
    assert kinds(look(_answered(told(night, version="v1.31.0"), _TYPO))) == []


def test_spec_edited_during_the_upgrade_is_new():
    obs = with_meta(_restarted(down(), provider=provider()), generation=9)
    assert kinds(look(_answered(obs, _TYPO))) == []


@pytest.mark.parametrize("answered", [True, False])
def test_other_errors_block_nothing_but_creates_are_strict(answered):
    obs = _restarted(_answered(down(), "webhook", answered=answered))
    assert condition(obs.machine.status, "SpecAccepted").status == ("False" if answered else "Unknown")
    assert look(obs, NOW + HOUR).check_spec is not answered
    made = look(attrs.evolve(obs, provider=provider()))
    assert (kinds(made), [create.strict for create in actions(made)]) == (_CREATES, [True, True, False])


def test_refusal_ends_when_the_objects_are_created():
    refused = _restarted(_answered(down(), "exceeded quota"))
    assert condition(look(standing(refused.machine)).status, "SpecAccepted").status == "True"


def test_new_spec_that_was_invalid_at_first_is_not_exempt():
    obs = at_rest(down(machine(nodeDrainTimeout="forever"), provider=provider(), spec_check=CACHED))
    assert kinds(look(_answered(told(obs), _TYPO))) == []
