"""The wording of why a machine is wanted or not."""

from collections.abc import Sequence
from datetime import datetime
from typing import Final

from fivespot.core.api.kinds import KINDS, PROMETHEUS
from fivespot.core.errors import short_repr_for_message
from fivespot.core.texts.phrases import count_with_noun, join_first_names
from fivespot.core.times.instant import format_instant

# What decides whether the machine is wanted

NO_RECLAIM: Final = "no reclaim"
NO_OVERRIDE: Final = "no override"


def being_deleted(what: str, *, deleting: bool) -> str:
    """Say whether the object `what` is being deleted. `5spot explain` also prints rules that do not apply."""
    return f"{what} is {'' if deleting else 'not '}being deleted"


def switch(field: str, *, on: bool) -> str:
    return f"{field} is {str(on).lower()}"


def host_killed(other: str) -> str:
    return f"spec.killSwitch is true on ScheduledMachine {other}, which has the same host"


def override(text: str, *, ended: bool) -> str:
    return f"the override {'has ended:' if ended else 'says'} {text}"


# The provider's answer

VERDICT_NAMES: Final = {True: "Active", False: "Inactive", None: "Unresolved"}
NO_REFERENCE: Final = "spec.schedule is missing or invalid"
FAIL_SAFE: Final = "the last known state holds, and for a new machine the schedule counts as inactive"
"""What a missing answer means, for a text that does not know the machine's status."""


def provider_commands(*providers: str) -> str:
    """Return, in parentheses, the commands that answer for these providers; empty unless all are built in.

    Each provider is given as `kind` or `kind/name`.
    """
    kinds = {provider.partition("/")[0] for provider in providers}
    if not kinds or not kinds <= {kind.name for kind in KINDS}:
        return ""
    if PROMETHEUS.name in kinds:
        return " (`5spot provider run --prometheus-url URL`; --with-providers queries no Prometheus)"
    return " (`5spot provider run`, or `5spot controller run --with-providers`)"


def _ask_for_controller(provider: str) -> str:
    commands = provider_commands(provider)
    return f"is its provider controller running{commands}?" if commands else "is its controller running?"


def answer(provider: str, active: bool) -> str:  # noqa: FBT001 - a value, not a flag
    return f"{provider} is {'active' if active else 'inactive'}"


def knows_only(provider: str, days: str) -> str:
    return f"{provider} knows only the days {days} (to lend on other days, renew it)"


def provider_not_served(kind: str) -> str:
    return f"the API server does not serve the kind {kind}: install its CRD"


def provider_missing(provider: str) -> str:
    return f"{provider} does not exist in this namespace"


def provider_unreadable(provider: str, why: str) -> str:
    return f"{provider} could not be read: {why}"


def provider_without_answer(provider: str) -> str:
    return f"status.active of {provider} is neither true nor false: {_ask_for_controller(provider)}"


def answer_not_boolean(provider: str, active: object) -> str:
    return (
        f"status.active of {provider} is {short_repr_for_message(active)}, which is not a boolean: "
        "its controller must write true or false, without quotes"
    )


def provider_not_ready(provider: str, why: str) -> str:
    return f"{provider} is not Ready{f': {why}' if why else ''}"


def provider_stale(provider: str, observed: int, generation: int) -> str:
    return (
        f"{provider} has not answered for the latest change of its spec (generation {generation}, "
        f"answered {observed}): {_ask_for_controller(provider)}"
    )


def provider_overdue(provider: str, text: str) -> str:
    return f"{text}, but its announced change is overdue: {_ask_for_controller(provider)}"


def missed_change(due_at: datetime) -> str:
    """Say, without a subject, that a provider has missed the change that it announced for `due_at`."""
    return f"should have changed at {format_instant(due_at.replace(microsecond=0))}, but has not"


def members_overdue(members: Sequence[tuple[str, datetime]]) -> str:
    """Name the overdue members of a composite, each given as its `kind/name` and the time that it missed."""
    if len(members) == 1:
        ((label, due_at),) = members
        return f"the member {label} {missed_change(due_at)}: {_ask_for_controller(label)}"
    labels = [label for label, _ in members]
    return (
        f"the members {join_first_names(labels)} have missed the changes that they announced: "
        f"are their controllers running{provider_commands(*labels)}?"
    )


ANSWER_UNCONFIRMED: Final = "no loan begins, because the answer depends on an overdue member"


def no_loan_begins(why: str) -> str:
    return f"no loan begins, because {why}"


def provider_unsteady(provider: str | None, minutes: int) -> str:
    return (
        f"{provider} changes its answer too often; "
        f"the machine does not join until the answer is the same for {count_with_noun(minutes, 'minute')}"
    )


def last_answer_counts(why: str, active: bool, provider: str | None) -> str:  # noqa: FBT001 - a value
    source = f" from {provider}" if provider else ""
    return f"{why}; the last answer still counts: {'active' if active else 'inactive'}{source}"


def never_answered(why: str, *, stays_lent: bool) -> str:
    effect = "does not end a running loan" if stays_lent else "counts as inactive"
    return f"{why}; a schedule that has never resolved {effect}"
