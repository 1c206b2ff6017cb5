"""A status of stored format 11 quotes the refused value of an invalid spec. It may be a secret (ADR/0085)."""

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import reason_of
from fivespot.core.api.refusals import without_value
from fivespot.core.decision.reading.fields import mapping_field
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.fleet import Fleet, Machine, Provider
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME


def without_refused_values(fleet: Fleet) -> Fleet:
    """Return the fleet with the messages that today's controllers write for invalid specs."""
    return attrs.evolve(
        fleet, machines=map(_machine, fleet.machines), providers=map(_provider, fleet.providers)
    )


def _machine(machine: Machine) -> Machine:
    view = machine.view
    if not view.problems:
        return machine
    text = without_value(view.problems[0])
    conditions = tuple(
        attrs.evolve(each, message=text) if each.reason == reasons.REFERENCES_INVALID else each
        for each in view.status.conditions
    )
    message = text if reason_of(view.status) == reasons.REFERENCES_INVALID else view.status.message
    status = attrs.evolve(view.status, conditions=conditions, message=message)
    return attrs.evolve(machine, view=attrs.evolve(view, status=status))


def _provider(provider: Provider) -> Provider:
    status = mapping_field(provider.body, "status")
    conditions = status.get("conditions")
    kind = PROVIDER_KIND_BY_NAME.get(provider.kind)
    if kind is None or not isinstance(conditions, list) or not any(map(_is_refusal, conditions)):
        return provider
    try:
        kind.read(provider.body.get("spec") or {})
    except InvalidSpec as error:
        message = {"message": without_value(error)}
        conditions = [each | message if _is_refusal(each) else each for each in conditions]
    return attrs.evolve(provider, body={**provider.body, "status": {**status, "conditions": conditions}})


def _is_refusal(condition: object) -> bool:
    return isinstance(condition, dict) and condition.get("reason") == reasons.INVALID_SPEC
