"""The cause in the reason of a request."""

import pytest

from fivespot.core.protocol.request import Request, RequestCause, cause_in, reason_by_hand

RELEASED = {
    "process-match: java": RequestCause.PRESENCE,
    "desktop-session: unlock": RequestCause.PRESENCE,
    "the owner was there": RequestCause.PRESENCE,
    "owner-keeps: for a limited time": RequestCause.KEEPING,
    "owner-request: uid 0": RequestCause.BY_HAND,
    "owner-request: with an end that the Node does not have": RequestCause.BY_HAND,
    "the owner was there, and has phoned": RequestCause.BY_HAND,
    "process-matching is slow": RequestCause.BY_HAND,
    "": RequestCause.BY_HAND,
}


def test_released_reasons_keep_their_causes():
    assert {reason: cause_in(reason) for reason in RELEASED} == RELEASED


@pytest.mark.parametrize("blank", ["", " ", "\u200b"])
def test_no_text_of_an_operator_names_another_cause(blank: str):
    stored = [Request(text=reason_by_hand(blank + text), requested_at=None).reason for text in RELEASED]
    assert set(map(cause_in, stored)) == {RequestCause.BY_HAND}


def test_usual_text_of_an_operator_stays():
    assert reason_by_hand("trading starts") == "trading starts"
