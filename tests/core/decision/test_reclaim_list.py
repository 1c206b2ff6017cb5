"""What `5spot reclaim status` and `5spot reclaim release` report about a stored reclaim."""

import pytest

from fivespot.core.decision.reading import read_machine
from fivespot.core.decision.reclaim.manual import reclaimed
from fivespot.core.protocol.request import KEEP_REASON
from fivespot.core.times.instant import format_instant
from tests.model.observations import BORN, HOUR, NOW
from tests.support.desks import plain_desk

_END = NOW + 9 * HOUR
_NAMED_TIME = f"at the time that the owner has named ({format_instant(_END)})"


def _listed(policy, **fields):
    """Return the entry of a held plain Node that its owner keeps until `_END`."""
    history = [{"heldAt": format_instant(BORN)}]
    hold = {"state": "Held", "observedAt": format_instant(BORN), "history": history} | fields
    status = {"reclaim": hold, "keptUntil": format_instant(_END)}
    return reclaimed(read_machine(plain_desk("desk-7", reclaim=policy) | {"status": status}))


@pytest.mark.parametrize(
    ("reason", "policy", "ends", "kept_until"),
    [
        pytest.param(KEEP_REASON, {}, _NAMED_TIME, None, id="only the keep ends the hold"),
        pytest.param(KEEP_REASON, {"rejoinAfter": "2h"}, _NAMED_TIME, _END, id="rejoinAfter"),
        pytest.param(KEEP_REASON, {"rejoin": "NextWindow"}, _NAMED_TIME, _END, id="next window"),
        pytest.param("trading starts", {}, "", _END, id="the keep does not end the hold"),
    ],
)
def test_keep_is_listed_apart_if_it_may_outlast_the_hold(reason, policy, ends, kept_until):
    entry = _listed(policy, reason=reason)
    assert (entry.ends, entry.kept_until) == (ends, kept_until)


def test_leaving_machine_shows_no_end_of_its_last_hold():
    assert _listed({"rejoinAfter": "2h"}).until == NOW + HOUR
    assert _listed({"rejoinAfter": "2h"}, state="InProgress").until is None


def test_reclaim_without_a_state_is_not_listed():
    assert _listed({}, state=None) is None


def test_hold_without_a_time_is_not_listed():
    assert _listed({}, observedAt=None) is None
