"""Find the machines that leave at the instant of a change, even if manifests lack a provider's answer."""

from collections.abc import Mapping

import attrs

from fivespot.core.api.machine_status import Decider, SpotScheduleStatus
from fivespot.core.library.explanation import Explanation
from fivespot.core.library.fleet import Fleet, Machine

type Explained = Mapping[str, Explanation]
"""The explanation of each machine, by its `namespace/name`."""


def leaving(old: Explained, new: Explained) -> dict[str, str]:
    """Return the machines that leave at once after the change, each with the reason.

    If it is unknown whether a machine is lent before the change, its reason begins with `if it is lent`.
    """
    reasons = {}
    for key, was in old.items():
        will_be = new.get(key)
        if will_be is None:
            why = "the ScheduledMachine is removed"
        elif will_be.target.up or (_is_loan_unknown(was) and _is_loan_unknown(will_be)):
            continue  # the machine is wanted after the change, or the last known state holds
        else:
            why = will_be.target.why
        if was.target.up:
            reasons[key] = why
        elif _is_loan_unknown(was):
            reasons[key] = f"if it is lent: {why}"
    return reasons


def held_answers(old: Explained, new: Explained) -> dict[str, SpotScheduleStatus]:
    """Return a held answer `active` for each machine whose provider is active in `old`, and silent in `new`.

    In a cluster, the machine's status has that held answer, which keeps the host lent. A machine from a file
    has no status, so this function supplies the answer.
    """
    return {
        key: SpotScheduleStatus(resolved=True, active=True, held_from=was.provider)
        for key, was in old.items()
        if was.verdict.active and key in new and _is_loan_unknown(new[key])
    }


def with_answers(fleet: Fleet, answers: Mapping[str, SpotScheduleStatus]) -> Fleet:
    """Return the fleet with these last answers in the statuses of its machines."""

    def answered(machine: Machine) -> Machine:
        status = attrs.evolve(machine.view.status, spot_schedule=answers[machine.key])
        return attrs.evolve(machine, view=attrs.evolve(machine.view, status=status))

    return attrs.evolve(
        fleet, machines=tuple(answered(it) if it.key in answers else it for it in fleet.machines)
    )


def _is_loan_unknown(explanation: Explanation) -> bool:
    """Whether it is unknown if the machine is lent: it has no status, and its provider has no answer."""
    return explanation.phase is None and explanation.target.decider is Decider.NEVER_RESOLVED
