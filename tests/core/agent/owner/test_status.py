"""What `5spot-agent status` and `request` tell the owner."""

from datetime import UTC, timedelta

import attrs
import pytest

from fivespot.core import names
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.node import node_state
from fivespot.core.agent.owner.by_hand import answer_to_cancel, answer_to_request, answer_to_until
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.agent.owner.keeping import keep_patch, why_not_until, with_keeping
from fivespot.core.agent.owner.power import Sleep
from fivespot.core.agent.owner.presence import Sign
from fivespot.core.agent.owner.status import LAST_RESORT, Loan, status_lines
from fivespot.core.protocol.request import KEEP_REASON
from tests.core.agent.owner.test_presence import ASKED, CLOSED, NOW

MORNING = NOW + timedelta(hours=13)
KEPT = attrs.evolve(CLOSED, kept_until=MORNING)
LENT = attrs.evolve(CLOSED, closed=False, lent_since="x", lent_for=3600)
JOINED = attrs.evolve(CLOSED, closed=False, age=60)


def loan(node, **more) -> Loan:
    return Loan(name="desk-7", at=NOW, node=node, **more)


def requested(node, seconds_ago: int):
    return attrs.evolve(node, requested=True, requested_at=NOW - timedelta(seconds=seconds_ago))


@pytest.mark.parametrize(
    ("state", "why"),
    [
        (loan(CLOSED), "The cluster does not ask for it now. It may be lent when its schedule allows that."),
        (loan(attrs.evolve(ASKED, wanted_until=NOW)), "once you have been away for 1m."),
        (loan(attrs.evolve(CLOSED, held=True)), "It was taken back."),
        (loan(ASKED, signs={Sign.UNKNOWN, Sign.PROGRAM}), "away for 1m: one of your programs runs."),
        (loan(ASKED, signs={Sign.LOCK_UNREPORTED}), "then log out instead."),
        (loan(ASKED, away=59), "that is in 1 minute."),
        (loan(ASKED, away=60), "may lend it at any moment"),
        (loan(KEPT), "You keep it until Wednesday 2027-03-24 at 08:00."),
        (loan(attrs.evolve(KEPT, kept_until=NOW)), "does not ask for it now"),
        (loan(KEPT, waiting_until=NOW, problem="offline"), "no longer has not reached the cluster"),
        (loan(LENT), "has begun this loan on Tuesday 2027-03-23 at 18:00."),
        (loan(JOINED, sleep=Sleep.ON_BATTERY), "It may sleep, because it runs on battery."),
    ],
)
def test_status_says_why(state: Loan, why: str) -> None:
    assert why in list(status_lines(state, AgentConfig(match_commands=("steam",)), UTC))[-1]


@pytest.mark.parametrize("node", [None, CLOSED, KEPT])
def test_request_without_a_loan_says_that_it_has_no_effect(node) -> None:
    ok, lines = answer_to_request(loan(node), UTC)
    assert (ok, lines[1]) == (True, "So this request has no effect.")
    assert ("--until 08:00" in lines[2], "You keep it" in lines[2]) == (node is CLOSED, node is KEPT)


def test_old_request_promises_nothing() -> None:
    assert "within seconds" in answer_to_request(loan(requested(LENT, 1))).lines[0]
    state, advice = answer_to_request(loan(requested(LENT, 3600)), UTC).lines
    assert ("is unanswered" in state, advice) == (True, LAST_RESORT)
    assert state.endswith("It was made on Tuesday 2027-03-23 at 18:00.")


@pytest.mark.parametrize(
    ("state", "ok", "last"),
    [
        (loan(KEPT), True, "You keep it until"),
        (loan(requested(attrs.evolve(LENT, kept_until=MORNING), 0)), True, "You keep it until"),
        (loan(KEPT, problem="offline", waiting_until=MORNING), False, "has not reached the cluster"),
        (loan(None), False, "--until has no effect"),
        (loan(requested(JOINED, 0)), False, "--until has no effect"),
    ],
)
def test_until_succeeds_only_if_the_node_has_it(state: Loan, ok: bool, last: str) -> None:
    answer = answer_to_until(state)
    assert (answer.ok, last in answer.lines[-1]) == (ok, True)


def test_cancel_says_what_it_has_done() -> None:
    assert "no longer keep" in answer_to_cancel(loan(KEPT), loan(CLOSED)).lines[0]
    assert "no effect" in answer_to_cancel(loan(CLOSED), loan(CLOSED)).lines[0]
    assert not answer_to_cancel(loan(KEPT), loan(KEPT, waiting_until=NOW, problem="offline")).ok


def test_owner_keeps_the_host_for_at_most_a_week() -> None:
    spans = (timedelta(), timedelta(seconds=1), timedelta(days=7), timedelta(days=7, seconds=1))
    assert [bool(why_not_until(NOW + span, NOW)) for span in spans] == [True, False, False, True]


@pytest.mark.parametrize(("behind", "stored"), [(3, "08:00"), (3000, "08:50"), (-3000, "07:10")])
def test_wrong_clock_of_the_host_moves_no_end(behind: int, stored: str) -> None:
    def read(**annotations: str):
        body = {"metadata": {"uid": "u", "resourceVersion": "1", "annotations": annotations}}
        return node_state(body, NOW + timedelta(seconds=behind), NOW)

    written = keep_patch(read(), MORNING, NOW)["metadata"]["annotations"]
    assert written == {names.KEPT_UNTIL: f"2027-03-24T{stored}:00Z"}
    assert read(**written).kept_until == MORNING


@pytest.mark.parametrize("text", ["", "soon", "-1", "9" * 30, "9999-12-31T23:59:59Z", "0001-01-01T00:00:00Z"])
@pytest.mark.parametrize("behind", [-3000, 3000])
def test_any_mark_on_the_node_has_a_status(text: str, behind: int) -> None:
    marks = dict.fromkeys((names.KEPT_UNTIL, names.WANTED_UNTIL, names.AWAY_FOR, names.AWAKE_UNTIL), text)
    body = {"metadata": {"uid": "u", "resourceVersion": "1", "annotations": marks, "labels": marks}}
    node = node_state(body, NOW + timedelta(seconds=behind), NOW)
    assert list(status_lines(loan(node), AgentConfig()))
    assert node.is_kept(NOW) == text.startswith("9999-")


@pytest.mark.parametrize(
    ("node", "waiting", "asked", "reason"),
    [
        (LENT, None, False, None),
        (KEPT, None, False, None),
        (attrs.evolve(LENT, kept_until=MORNING), None, False, "owner-keeps"),
        (attrs.evolve(LENT, kept_until=MORNING), NOW, False, None),
        (LENT, MORNING, False, "owner-request"),
        (JOINED, None, True, "owner-request"),
    ],
)
def test_hold_ends_by_itself_only_if_the_node_has_the_end(node, waiting, asked: bool, reason) -> None:
    match = Match(reason=KEEP_REASON, at=NOW, uptime=0, uid="u") if asked else None
    found = with_keeping(match, node, waiting, NOW, 0)
    assert (found and found.reason.partition(":")[0]) == reason
