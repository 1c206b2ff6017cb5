"""What `5spot-agent status` and `request` tell the owner."""

import json
from datetime import UTC, timedelta

import attrs
import pytest

from fivespot.core import names
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.node import node_state
from fivespot.core.agent.owner.authors import uid_with_later_keep
from fivespot.core.agent.owner.by_hand import (
    after_waiting,
    answer_to_cancel,
    answer_to_request,
    answer_to_until,
    awaits_answer,
)
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.agent.owner.keeping import (
    CANCELLED_KEEP_END,
    Keep,
    keep_from_node,
    keep_patch,
    match_considering_keep,
    why_not_until,
)
from fivespot.core.agent.owner.presence import PresenceSign
from fivespot.core.agent.owner.sleep import Sleep
from fivespot.core.agent.owner.status import LAST_RESORT, Loan, status_lines
from fivespot.core.protocol.pods import ClosedPods
from fivespot.core.protocol.request import KEEP_REASON, PRESENCE_REASON, RequestCause
from tests.core.agent.owner.states import (
    ASKED,
    BUSY,
    CLOSED,
    JOINED,
    KEPT,
    LENT,
    MORNING,
    NOW,
    loan,
    requested,
)

HOUR = timedelta(hours=1)


@pytest.mark.parametrize(
    ("state", "why"),
    [
        (loan(CLOSED), "The cluster does not ask for it now. It may be lent when its schedule allows that."),
        (loan(attrs.evolve(ASKED, wanted_until=NOW)), "once you have been away for 1m."),
        (loan(attrs.evolve(CLOSED, hold_cause=RequestCause.BY_HAND)), "It was taken back."),
        (
            loan(ASKED, presence_signs={PresenceSign.UNKNOWN, PresenceSign.PROGRAM}),
            "away for 1m: one of your programs runs.",
        ),
        (loan(ASKED, presence_signs={PresenceSign.LOCK_UNREPORTED}), "then log out instead."),
        (
            loan(attrs.evolve(ASKED, wanted_until=NOW), presence_signs={PresenceSign.LOCK_UNREPORTED}),
            "away for 1m: your desktop has not reported a lock yet",
        ),
        (loan(ASKED, owner_away_seconds=59), "that is in 1 minute."),
        (loan(ASKED, owner_away_seconds=60), "may lend it at any moment"),
        (loan(KEPT), "You keep it until Wednesday 2027-03-24 at 08:00."),
        (loan(attrs.evolve(KEPT, kept_until=NOW)), "does not ask for it now"),
        (loan(KEPT, undelivered_keep_end=NOW, problem="offline"), "no longer has not reached the cluster"),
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
        (
            loan(requested(attrs.evolve(LENT, kept_until=MORNING, request_reason=KEEP_REASON), 0)),
            True,
            "You keep it until",
        ),
        (loan(KEPT, problem="offline", undelivered_keep_end=MORNING), False, "has not reached the cluster"),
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
    assert not answer_to_cancel(loan(KEPT), loan(KEPT, undelivered_keep_end=NOW, problem="offline")).ok


def test_owner_keeps_the_host_for_at_most_a_week() -> None:
    spans = (timedelta(), timedelta(seconds=1), timedelta(days=7), timedelta(days=7, seconds=1))
    assert [bool(why_not_until(NOW + span, NOW)) for span in spans] == [True, False, False, True]


@pytest.mark.parametrize(("behind", "stored"), [(3, "08:00"), (3000, "08:50"), (-3000, "07:10")])
def test_wrong_clock_of_the_host_moves_no_end(behind: int, stored: str) -> None:
    def read(**annotations: str):
        body = {"metadata": {"uid": "u", "resourceVersion": "1", "annotations": annotations}}
        return node_state(body, NOW + timedelta(seconds=behind), NOW)

    written = keep_patch(read(), MORNING, NOW)["metadata"]["annotations"]
    assert written == {names.KEPT_UNTIL_ANNOTATION: f"2027-03-24T{stored}:00Z"}
    assert read(**written).kept_until == MORNING


@pytest.mark.parametrize("text", ["", "soon", "-1", "9" * 30, "9999-12-31T23:59:59Z", "0001-01-01T00:00:00Z"])
@pytest.mark.parametrize("behind", [-3000, 3000])
def test_any_mark_on_the_node_has_a_status(text: str, behind: int) -> None:
    marks = dict.fromkeys(
        (
            names.KEPT_UNTIL_ANNOTATION,
            names.WANTED_UNTIL_ANNOTATION,
            names.AWAY_FOR_ANNOTATION,
            names.AWAKE_UNTIL_LABEL,
        ),
        text,
    )
    body = {"metadata": {"uid": "u", "resourceVersion": "1", "annotations": marks, "labels": marks}}
    node = node_state(body, NOW + timedelta(seconds=behind), NOW)
    assert list(status_lines(loan(node), AgentConfig()))
    assert node.is_kept(NOW) == text.startswith("9999-")


@pytest.mark.parametrize(
    ("node", "waiting", "refusals", "reason"),
    [
        (LENT, None, 0, None),
        (KEPT, None, 0, None),
        (attrs.evolve(KEPT, pods=ClosedPods.STOPPABLE), None, 0, "owner-keeps"),
        (BUSY, None, 0, None),
        (attrs.evolve(LENT, kept_until=MORNING), None, 0, "owner-keeps"),
        (attrs.evolve(LENT, kept_until=MORNING), NOW, 0, None),
        (LENT, MORNING, 1, "owner-keeps"),
        (LENT, MORNING, 2, "owner-request"),
        (JOINED, None, 0, "owner-request"),
    ],
)
def test_hold_lasts_only_if_the_node_cannot_get_the_end(node, waiting, refusals: int, reason) -> None:
    match = Match(reason=KEEP_REASON, at=NOW, uptime=0, uid="u") if node is JOINED else None
    found = match_considering_keep(match, node, waiting, NOW, refusals)
    assert (found and found.reason.partition(":")[0]) == reason


@pytest.mark.parametrize("step", [-365 * 24, -5, 0, 5, 365 * 24])
@pytest.mark.parametrize("wrong_at_request", [False, True])
def test_step_of_the_clock_reverses_no_request(step: int, wrong_at_request: bool) -> None:
    asked, now = (NOW + step * HOUR, NOW + HOUR) if wrong_at_request else (NOW, NOW + (step + 1) * HOUR)
    node = attrs.evolve(CLOSED, clock_skew=NOW + HOUR - now)
    keep = Keep(asked + 3 * HOUR, 3 * 3600, uptime=100)
    assert keep.unwritten_end(node, now, 3700) == now + 2 * HOUR
    assert keep.unwritten_end(node, now, 100 + 4 * 3600) < now, "it ends by the boot clock"
    assert all(
        Keep(CANCELLED_KEEP_END, 0, uptime).unwritten_end(node, now, 3700) <= now for uptime in (100, None)
    )
    rebooted = attrs.evolve(keep, uptime=None).unwritten_end(node, now, 5)
    assert rebooted <= now + 3 * HOUR
    assert wrong_at_request or rebooted == now + 2 * HOUR


def test_only_another_plain_node_gets_the_end_again() -> None:
    keep, new = keep_from_node(KEPT), attrs.evolve(CLOSED, uid="new")
    assert keep.unwritten_end(new, NOW, 0) == keep.unwritten_end(None, NOW, 0) == MORNING
    assert keep.unwritten_end(attrs.evolve(new, clock_skew=HOUR), NOW, 0) == MORNING - HOUR
    assert keep.unwritten_end(new, NOW - 999 * HOUR, 0) == NOW - (999 - 7 * 24) * HOUR
    for node, now in ((CLOSED, NOW), (attrs.evolve(JOINED, uid="new"), NOW), (new, MORNING)):
        assert keep.unwritten_end(node, now, 0) is None


@pytest.mark.parametrize("kept", [False, True])
@pytest.mark.parametrize("hold", [None, *RequestCause])
@pytest.mark.parametrize("node", [CLOSED, ASKED, attrs.evolve(ASKED, wanted_until=None)])
@pytest.mark.parametrize("signs", [(), (PresenceSign.UNLOCKED,)])
def test_no_cause_hides_another(node, hold, kept: bool, signs) -> None:
    state = loan(
        attrs.evolve(node, hold_cause=hold, kept_until=MORNING if kept else None),
        owner_away_seconds=60,
        presence_signs=signs,
    )
    held = hold in {RequestCause.BY_HAND, RequestCause.PRESENCE}
    by_hand = answer_to_until(state) if kept else answer_to_cancel(loan(KEPT), state)
    for lines in (status_lines(state, AgentConfig()), answer_to_request(state).lines, by_hand.lines):
        text = " ".join(lines)
        said = ("You keep it" in text, "It was taken back" in text, "away for 1m" in text)
        assert said == (kept, held, node.away_for is not None), text
        assert not ((kept or held) and "may be lent" in text), text
        assert not ((kept or hold is RequestCause.BY_HAND) and "may lend" in text), text


def test_cancel_in_a_drain_names_the_coming_hold() -> None:
    for reason, held in (("process-match: java", True), (KEEP_REASON, False)):
        lines = answer_to_cancel(
            loan(KEPT), loan(attrs.evolve(requested(LENT, 0), request_reason=reason))
        ).lines
        assert ("will stay yours" in lines[-1], "may be lent" in lines[0]) == (held, not held)


def test_further_cause_adds_one_line() -> None:
    def lines(node) -> set[str]:
        return set(status_lines(loan(node), AgentConfig(match_commands=("steam",)), source="a file"))

    for node in (KEPT, ASKED):
        held = lines(attrs.evolve(node, hold_cause=RequestCause.PRESENCE))
        assert (lines(node) < held, len(held - lines(node))) == (True, 1)


@pytest.mark.parametrize(
    ("copy", "cause"),
    [
        (json.dumps({"reason": KEEP_REASON}), RequestCause.KEEPING),
        (json.dumps({"reason": PRESENCE_REASON}), RequestCause.PRESENCE),
        *((text, RequestCause.BY_HAND) for text in ("{}", "", "[]", "7", '{"reason": 7}')),
    ],
)
def test_any_copy_of_a_hold_has_a_cause(copy: str, cause: RequestCause) -> None:
    metadata = {"uid": "u", "resourceVersion": "1", "annotations": {names.RECLAIM_HOLD: copy}}
    assert node_state({"metadata": metadata}).hold_cause is cause


def test_request_has_an_effect_on_a_closed_node_with_pods() -> None:
    assert "work still runs" in next(status_lines(loan(BUSY), AgentConfig()))
    assert not answer_to_request(loan(BUSY, has_undelivered_request=True)).ok
    for state in (loan(requested(BUSY, 0)), loan(CLOSED, just_requested=True)):
        ok, lines = answer_to_request(state)
        assert (ok, "no effect" in " ".join(lines)) == (True, False)
    assert LAST_RESORT in status_lines(loan(requested(BUSY, 60)), AgentConfig())


def answers(state: Loan) -> list[str]:
    """Return the texts of `status`, `request` and `request --until`."""
    status = status_lines(state, AgentConfig(match_commands=("steam",)))
    return [" ".join(it) for it in (status, answer_to_request(state).lines, answer_to_until(state).lines)]


@pytest.mark.parametrize("cordoned", [False, True])
def test_unanswered_request_is_not_reported_as_done(cordoned: bool) -> None:
    node = attrs.evolve(requested(ASKED, 60), closed=False, lent_since="x", cordoned=cordoned)
    for text in answers(loan(node)):
        assert "is unanswered" in text
        assert not any(it in text for it in ("taken back", "under way", "The cluster waits"))


@pytest.mark.parametrize(
    ("pods", "said"), [(ClosedPods.ENDING, "is ending"), (ClosedPods.STAYING, "stays, ")]
)
def test_work_that_no_request_ends_is_named(pods: ClosedPods, said: str) -> None:
    for text in answers(loan(attrs.evolve(CLOSED, pods=pods, hold_cause=RequestCause.PRESENCE))):
        assert ("work still runs" in text, said in text, "taken back" in text) == (True, True, False)


@pytest.mark.parametrize(
    ("labels", "annotations", "managed"),
    [
        ({}, {}, False),
        ({names.CONSENT_LABEL: "lab"}, {}, False),
        ({names.AGENT_LABEL: "enabled"}, {names.CLAIMED_BY_ANNOTATION: "lab/a"}, False),
        ({names.AGENT_LABEL: "enabled"}, {names.LENT_SINCE: "x"}, False),
        ({names.CONSENT_LABEL: "la"}, {names.CLAIMED_BY_ANNOTATION: "lab/a"}, False),
        ({}, {names.CLAIMED_BY_ANNOTATION: "lab/a", names.LENT_SINCE: "x"}, True),
        ({names.CONSENT_LABEL: "la"}, {names.CLAIMED_BY_ANNOTATION: "lab/a", names.LENT_SINCE: "x"}, True),
        ({names.CONSENT_LABEL: "lab"}, {names.CLAIMED_BY_ANNOTATION: "lab/a", names.LENT_SINCE: "x"}, True),
        ({}, {names.NODE_MACHINE_ANNOTATION: "a"}, True),
        ({names.AGENT_LABEL: "enabled"}, {}, True),
    ],
)
def test_only_a_managed_node_gets_a_promise(labels: dict, annotations: dict, managed: bool) -> None:
    metadata = {"uid": "u", "resourceVersion": "1", "labels": labels, "annotations": annotations}
    for text in answers(loan(requested(node_state({"metadata": metadata}), 0))):
        assert ("seconds" in text, "does not manage" not in text) == (managed, managed)


@pytest.mark.parametrize("marks", [{"managed": False}, {"claimed": True}], ids=["new Node", "lost taint"])
def test_open_node_without_a_loan_blames_no_schedule(marks: dict) -> None:
    assert "has begun no loan" in answers(loan(attrs.evolve(JOINED, **marks)))[0]


def test_request_succeeds_only_if_known_to_be_obeyed(subtests: pytest.Subtests) -> None:
    lent = requested(attrs.evolve(LENT, kept_until=MORNING), 0)
    unlabelled = attrs.evolve(lent, has_agent_label=False)
    cordoned = attrs.evolve(unlabelled, cordoned=True)
    for name, first, later, ok, said in (
        ("a list", lent, None, True, "should stop within seconds"),
        ("a list without the label", attrs.evolve(unlabelled, config_text="x"), None, True, "should stop"),
        ("no machine", attrs.evolve(unlabelled, managed=False), None, False, "does not manage"),
        ("pods that stay", attrs.evolve(KEPT, pods=ClosedPods.STAYING), None, False, "no request stops it"),
        ("pods that end", attrs.evolve(KEPT, pods=ClosedPods.ENDING), None, True, "is ending"),
        ("no answer", unlabelled, unlabelled, False, "has spec.reclaim"),
        ("an earlier drain", cordoned, cordoned, False, "has spec.reclaim"),
        ("a new cordon", unlabelled, cordoned, True, "is under way"),
        ("closed", unlabelled, attrs.evolve(KEPT, has_agent_label=False), True, "is not lent"),
    ):
        with subtests.test(name):
            assert awaits_answer(loan(first)) is (later is not None)
            state = loan(first) if later is None else after_waiting(loan(first), loan(later))
            for reply in (answer_to_request(state), answer_to_until(state)):
                assert (reply.ok, said in " ".join(reply.lines)) == (ok, True)


def test_machine_that_may_ignore_requests_promises_nothing() -> None:
    status, *replies = answers(loan(requested(attrs.evolve(LENT, has_agent_label=False), 0)))
    assert "These programs should give it back" in status
    for text in (status, *replies):
        assert "It ignores requests, unless" in text
        assert not any(it in text for it in ("should stop", "will stay yours"))


def test_authors_follow_the_clock_and_the_written_end() -> None:
    node = attrs.evolve(KEPT, clock_skew=HOUR)
    waiting = Keep(MORNING, 13 * 3600, uptime=0, authors=((1, 0), (2, 3600)))
    for keep in (waiting, keep_from_node(node, waiting, written=True)):
        assert keep.end_times_by_uid(node, NOW, 0.1) == {1: MORNING, 2: MORNING - HOUR}
    assert uid_with_later_keep(waiting.end_times_by_uid(node, NOW, 0), NOW) == 1


def test_refused_cancel_starts_no_lasting_hold() -> None:
    match = Match(reason=KEEP_REASON, at=NOW, uptime=0, uid="u")
    assert match_considering_keep(match, LENT, CANCELLED_KEEP_END, NOW, 2) == match


@pytest.mark.parametrize(("seconds", "is_called_lent"), [(5, True), (60, False)])
def test_node_that_does_not_open_is_not_called_lent(seconds: int, is_called_lent: bool) -> None:
    node = attrs.evolve(LENT, is_about_to_open=True, lent_seconds=seconds)
    text = " ".join(status_lines(loan(node), AgentConfig(match_commands=("java",))))
    assert ("is lent to a cluster" in text, "confirms the list" in text) == (
        is_called_lent,
        not is_called_lent,
    )
