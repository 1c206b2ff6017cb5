"""Find machines whose Node's label `hours-left` can be missing or too high.

With `spec.notice`, that label tells pods how long the loan still lasts, so it needs a known end. A Prometheus
query never announces an end, and a third party's provider may not announce one.
"""

import functools
from collections.abc import Iterator
from datetime import datetime

from fivespot.core.api.kinds import PROMETHEUS
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.library.fleet import Fleet, about
from fivespot.core.library.simulation.schedules import Providers
from fivespot.core.provider.answer import Members
from fivespot.core.provider.composite import Composite
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from fivespot.core.provider.nesting import answer_if_badly_nested
from fivespot.core.provider.timed import Timed
from fivespot.core.public.remarks import Remark, note


def unknown_hours(fleet: Fleet, providers: Providers, at: datetime | None) -> Iterator[Remark]:
    """Yield a note on each such machine. `at` is the present, if it is known."""

    @functools.cache
    def advice(namespace: str, reference: ScheduleReference) -> tuple[str, str] | None:
        return _advice(reference, providers.members(namespace), at)

    for machine in fleet.machines:
        spec = machine.view.spec
        key = machine.provider_key
        if spec is None or spec.notice is None or key is None or key not in providers:
            continue
        if found := advice(machine.view.metadata.namespace, spec.schedule):
            yield about(machine, note.on_field("HoursLeftUnknown", "spec.notice", spec.notice.text, *found))


def _advice(root: ScheduleReference, members: Members, at: datetime | None) -> tuple[str, str] | None:
    if root.kind == PROMETHEUS.name:
        return None  # timing.py already warns about a machine that follows a query directly
    if answer_if_badly_nested([root], members):
        return None  # the members form a cycle or are nested too deeply, so they must not be traversed
    providers = _with_all_members(root, members)
    query = min((it.label for it in providers if it.kind == PROMETHEUS.name), default=None)
    if query is None:
        foreign = min((it.label for it in providers if it.kind not in PROVIDER_KIND_BY_NAME), default=None)
        text = f"hours-left is known only while {foreign} publishes nextTransitionTime or activeAtLeastUntil"
        return (text, "") if foreign else None
    if _has_scheduled_end(root, members, at):
        text = f"{query} announces no end, so it can remove the Node earlier than its label hours-left says"
        return text, ""
    text = (
        f"{query} announces no end, so while the machine depends on it, the Node can lack the label "
        "hours-left, and pods that ask for it stay Pending"
    )
    return text, f"let them select only the label lent, or limit {root.label} with a time window in allOf"


def _with_all_members(root: ScheduleReference, members: Members) -> frozenset[ScheduleReference]:
    @functools.cache
    def below(reference: ScheduleReference) -> frozenset[ScheduleReference]:
        logic = members.logic_of(reference)
        return frozenset({reference}).union(*map(below, logic.references if logic else ()))

    return below(root)


def _has_scheduled_end(root: ScheduleReference, members: Members, at: datetime | None) -> bool:
    """Whether a time-based schedule ends each period in which the provider `root` is active.

    A time-based schedule counts only if it changes again after `at`. If `at` is None, that is assumed.
    """

    @functools.cache
    def ends_on_schedule(reference: ScheduleReference, *, answer: bool) -> bool:
        """Whether a time-based schedule ends each period in which this provider gives this `answer`."""
        logic = members.logic_of(reference)
        if not isinstance(logic, Composite):
            return isinstance(logic, Timed) and (at is None or logic.schedule.next_transition(at) is not None)
        member_answer = not answer if logic.operator == "not" else answer
        # One member suffices to make an active allOf inactive, or an inactive anyOf active. In the other
        # cases, all members must change their answer.
        one_is_enough = logic.operator == ("allOf" if answer else "anyOf")
        ends = (ends_on_schedule(member, answer=member_answer) for member in logic.references)
        return any(ends) if one_is_enough else all(ends)

    return ends_on_schedule(root, answer=True)
