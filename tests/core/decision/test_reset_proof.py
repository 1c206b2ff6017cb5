"""A Node proves a failed reset only if it was created after the infrastructure object was gone."""

import attrs
import pytest

from fivespot.core.api.common import condition
from fivespot.core.decision.status.judge import find_troubles
from fivespot.core.names import NODE_MACHINE_ANNOTATION
from fivespot.core.reconcile.memory import Memory
from tests.model.observations import (
    GONE,
    HOUR,
    NOW,
    SECOND,
    UNREACHABLE,
    UNREADABLE,
    at_rest,
    capi,
    deleted,
    down,
    follow,
    infrastructure,
    leaving,
    look,
    node,
    provider,
    standing,
    stored,
    warnings,
    young_capi,
)

REASON = "NodeRegisteredAgain"
LEAVING = at_rest(leaving())
OUT = at_rest(down(LEAVING.machine))


def _new(created_at=NOW + HOUR, **fields):
    return node(**{"uid": "uid-new", "provider_id": "", "created_at": created_at} | fields)


def _decided(*observations):
    """Show one controller an observation every hour from NOW on. Return its last decision."""
    memory = Memory()
    for hours, obs in enumerate(observations):
        made = look(memory.update_and_fill_in(obs, NOW + hours * HOUR, 3600 * hours), NOW + hours * HOUR)
    return made


def _out(**parts):
    return attrs.evolve(OUT, **parts)


def _is_reported(status):
    found = condition(status.conditions, "HostReset")
    return found is not None and (found.status, found.reason) == ("False", REASON)


_DELETING = attrs.evolve(LEAVING, capi_machine=capi(deleting=True), infrastructure=GONE)
PROOFS = {
    "by day": (OUT, _out(last_node=_new())),
    "in the same second": (OUT, _out(last_node=_new(NOW))),
    "as the window opens": (OUT, _out(last_node=_new(), provider=provider())),
    "after an outage of the cluster": (_out(last_node=UNREACHABLE), _out(last_node=_new())),
    "while the Machine lingers": (_DELETING, attrs.evolve(_DELETING, node=_new())),
    "of a deleted machine": (OUT, deleted(_out(last_node=_new()))),
}
NO_PROOFS = {
    "the Node of the loan": (OUT, _out(last_node=_new(uid="uid-node"))),
    "older, but seen late": (_out(last_node=UNREACHABLE), _out(last_node=_new(NOW - SECOND))),
    "seen before, on a fast clock": (_out(last_node=_new()), _out(last_node=_new())),
    "before the reset": (OUT, _out(infrastructure=infrastructure(deleting=True), last_node=_new())),
    "while the object was unreadable": (_out(infrastructure=UNREADABLE), _out(last_node=_new())),
    "of the next join": (OUT, standing(OUT.machine, capi_machine=young_capi(), node=_new())),
    "left by the next join": (OUT, standing(OUT.machine), _out(last_node=_new())),
    "of another machine": (OUT, _out(last_node=_new(annotations={NODE_MACHINE_ANNOTATION: "other"}))),
    "of a user's Machine": (OUT, _out(capi_machine=capi(ours=False), last_node=_new())),
}


@pytest.mark.parametrize("case", PROOFS)
def test_node_after_the_reset_is_reported(case):
    made = _decided(*PROOFS[case])
    assert (_is_reported(made.status), REASON in warnings(made), made.intent) == (True, True, True)


@pytest.mark.parametrize("case", NO_PROOFS)
def test_other_nodes_prove_nothing(case):
    assert not _is_reported(_decided(*NO_PROOFS[case]).status)


@pytest.mark.parametrize(
    ("last", "seconds", "proves"), [(OUT, 1, True), (OUT, 0, False), (LEAVING, 1, False)]
)
def test_new_controller_counts_from_the_last_status(last, seconds, proves):
    view = attrs.evolve(last.machine, status_stored_at=NOW - HOUR)
    made = _decided(down(view, last_node=_new(NOW - HOUR + seconds * SECOND)))
    assert _is_reported(made.status) is proves


def test_failed_reset_needs_attention_until_the_next_join():
    day, made = follow(stored(OUT, _decided(*PROOFS["by day"])))
    assert (warnings(made), [it.reason for it in find_troubles(made.status, NOW)]) == ([], [REASON])
    assert not _is_reported(at_rest(standing(day.machine)).machine.status)
