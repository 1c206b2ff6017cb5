"""A provider and the members of its composites as a tree, down to the providers that cause the answer."""

from datetime import datetime

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.want.verdict import verdict_of
from fivespot.core.provider.answer import Members
from fivespot.core.provider.composite import Composite
from fivespot.core.provider.nesting import MAX_NESTING_DEPTH
from fivespot.core.provider.publish import stored_status


@attrs.frozen(kw_only=True)
class Branch:
    """One provider in the tree.

    Attributes:
        provider: `kind/name`.
        active: its answer; None if it has none.
        why: the message of its `Ready`, or why it cannot be read.
        decides: whether the answer at the root comes from this provider.
        operator: the operator of a composite, such as `allOf`; empty for other kinds.
        members: the members of a composite. Empty if they are earlier in the tree, or nested too deeply.
        repeated: whether its members are earlier in the tree.
    """

    provider: str
    active: bool | None
    why: str
    decides: bool
    operator: str = ""
    members: tuple[Branch, ...] = ()
    repeated: bool = False


def provider_tree(root: ScheduleReference, members: Members, now: datetime) -> Branch:
    """Return the tree of the provider `root`.

    A composite may appear many times. To keep the tree small, its members are listed at most twice: where
    the composite first appears, and where the composite first decides the answer.
    """
    # The composites whose members are listed already, each with the value of `decides` at that place.
    expanded: set[tuple[str, bool]] = set()

    def branch(reference: ScheduleReference, depth: int, *, decides: bool) -> Branch:
        node = _branch_without_members(reference, members, decides=decides)
        logic = members.logic_of(reference)
        if not isinstance(logic, Composite):
            return node
        repeated = (node.provider, decides) in expanded
        if repeated or depth > MAX_NESTING_DEPTH:
            return attrs.evolve(node, operator=logic.operator, repeated=repeated)
        expanded.add((node.provider, False))
        if decides:
            expanded.add((node.provider, True))
        causes = logic.deciding_members(node.active, members, now) if decides else set()
        member_branches = tuple(
            branch(member, depth + 1, decides=member.label in causes) for member in logic.references
        )
        return attrs.evolve(node, operator=logic.operator, members=member_branches)

    return branch(root, 1, decides=True)


def _branch_without_members(reference: ScheduleReference, members: Members, *, decides: bool) -> Branch:
    seen = members.published_view_of(reference)
    verdict = verdict_of(seen, reference)
    view = value_of(seen)
    why = verdict.message
    if verdict.resolved:
        ready = condition(stored_status(view.status).conditions, reasons.READY) if view is not None else None
        why = (ready.message or "") if ready is not None else ""
    return Branch(provider=reference.label, active=verdict.active, why=why, decides=decides)
