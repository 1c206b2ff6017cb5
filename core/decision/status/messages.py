"""The wording of the conditions that report on a machine."""

from collections.abc import Sequence
from datetime import datetime
from typing import Final

from fivespot.core.api.kinds import INSTALL_CRDS
from fivespot.core.names import OVERRIDE
from fivespot.core.texts.phrases import join_first_names
from fivespot.core.times.instant import format_instant


def request_ignored(requested_at: str | None) -> str:
    remedy = "to honour requests, set spec.killIfCommands or spec.reclaim"
    return f"ignored a reclaim request of {requested_at or 'an unknown time'}; {remedy}"


RECLAIM_DECIDES: Final = "a reclaim keeps the machine out"


def see_status(meaning: str) -> str:
    return f"{meaning}; status.message says more"


def join_retried(state: str | None) -> str:
    """Report that a failed Machine is being replaced. `state` is the machine's `status.message`."""
    return f"the host has failed to join, and the controller tries again: {state}"


STILL_LENT: Final = "its status does not say that it has left"
REMOVAL_UNFINISHED: Final = "its removal has not finished; status.message says what it waits for"
NODE_STAYS: Final = "its Node is in the cluster without a Machine; status.message says more"


def end_not_confirmed(provider: str | None) -> str:
    return (
        f"{provider or 'its provider'} has not confirmed the end that it announced. "
        "Repair the provider, or take the machine out with `5spot override`"
    )


def lent_too_long(deadline: datetime, why: str) -> str:
    return f"the host was due back by {format_instant(deadline)}, but {why}"


SPEC_VALID: Final = "the spec is valid"
CHILD_REACHABLE: Final = "the child cluster can be reached"


def override_removed(said: str, now: str) -> str:
    """Warn that an override vanished before its end.

    `said` and `now` are clauses on why the machine is lent or not: with the override, and now without it.
    """
    return (
        f"the annotation {OVERRIDE} was removed while {said}; now {now}. "
        "`kubectl replace` removes it, too. To set it again, run `5spot override`"
    )


def crd_outdated(fields: Sequence[str]) -> str:
    return (
        f"the installed CRD is older than the controller: the API server drops {join_first_names(fields)}. "
        f"A restart of the controller loses these values. Install the CRDs of this version: {INSTALL_CRDS}"
    )


def status_refused(why: str) -> str:
    return (
        f"the API server refuses the status of this machine: {why}. A restart of the controller loses it. "
        f"Correct the field, or install the CRDs of this version: {INSTALL_CRDS}"
    )
