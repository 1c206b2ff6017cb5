"""Each line of the agent's answers, in its order: a script may read them by their position."""

from datetime import UTC, timedelta

import attrs
import pytest

from fivespot.core.agent.config.file import AgentConfig, parse
from fivespot.core.agent.config.node_list import SOURCE
from fivespot.core.agent.owner.by_hand import (
    answer_to_cancel,
    answer_to_request,
    answer_to_until,
    has_nothing_to_keep,
)
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.agent.owner.presence import PresenceSign
from fivespot.core.agent.owner.sleep import Sleep
from fivespot.core.agent.owner.status import LAST_RESORT, status_lines
from fivespot.core.protocol.features import UNLOCK
from fivespot.core.protocol.pods import ClosedPods
from fivespot.core.protocol.request import RequestCause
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

IS_LENT = "is lent to"
NOT_LENT = "is not lent"
LISTED = "programs give it back: steam."
IN_DOUBT = "programs should give"
NO_REQUEST = "No request is waiting"
BEGUN = "has begun this loan"
NOT_ASKED = "does not ask for it"
UNDELIVERED = "it has not reached the cluster"
HELD = attrs.evolve(CLOSED, hold_cause=RequestCause.PRESENCE)
AT_REST = (NOT_LENT, LISTED, NO_REQUEST, NOT_ASKED)
STATUS = {
    "lent": (loan(LENT, sleep=Sleep.BLOCKED), IS_LENT, LISTED, NO_REQUEST, BEGUN, "does not go to sleep"),
    "joined": (loan(JOINED), IS_LENT, LISTED, NO_REQUEST, BEGUN),
    "a stale request": (loan(requested(CLOSED, 60), has_undelivered_request=True), *AT_REST),
    "a keep that is over": (loan(attrs.evolve(CLOSED, kept_until=NOW, wake_at=NOW)), *AT_REST),
    "no program has matched": (
        loan(CLOSED, match=Match(reason="x", at=NOW, uptime=0, uid="")),
        *AT_REST,
    ),
    "closed without consent": (loan(attrs.evolve(CLOSED, managed=False)), *AT_REST),
    "a timer": (
        loan(CLOSED, wake_alarm_at=NOW, sleep=Sleep.AWAITS_LOAN),
        *AT_REST,
        "about to begin",
        "wakes itself",
    ),
    "a timer to ask": (
        loan(CLOSED, wake_alarm_at=NOW, expects_loan=False),
        *AT_REST,
        "to ask when it is wanted",
    ),
    "no timer": (loan(attrs.evolve(CLOSED, wake_at=NOW), alarm_problem="why"), *AT_REST, "next loan: why"),
    "a timer that is not needed": (loan(CLOSED, alarm_problem="why"), *AT_REST),
    "offline": (
        loan(attrs.evolve(HELD, pods=ClosedPods.ENDING), problem="x"),
        "not known",
        LISTED,
        NO_REQUEST,
    ),
    "offline, and requested": (
        loan(CLOSED, problem="x", has_undelivered_request=True),
        "not known",
        LISTED,
        UNDELIVERED,
        LAST_RESORT,
    ),
    "on its way": (
        loan(BUSY, has_undelivered_request=True),
        NOT_LENT,
        LISTED,
        UNDELIVERED,
        LAST_RESORT,
        NOT_ASKED,
    ),
    "no Node": (
        loan(None, runs_kubernetes=True, why_no_node="why"),
        "now: why",
        IN_DOUBT,
        "cannot ask",
        LAST_RESORT,
    ),
    "leaving": (
        loan(attrs.evolve(requested(JOINED, 60), cordoned=True, request_reason="java")),
        IS_LENT,
        LISTED,
        "(java) is under way",
        LAST_RESORT,
        BEGUN,
    ),
    "cordoned for a pod": (
        loan(attrs.evolve(requested(BUSY, 1), cordoned=True)),
        NOT_LENT,
        LISTED,
        "(no reason) is unanswered",
        LAST_RESORT,
        NOT_ASKED,
    ),
    "without consent": (
        loan(attrs.evolve(requested(LENT, 1), managed=False)),
        IS_LENT,
        IN_DOUBT,
        "is unanswered",
        LAST_RESORT,
        BEGUN,
        "does not manage",
    ),
    "closed with a pod, without consent": (
        loan(attrs.evolve(BUSY, managed=False)),
        "still runs on it",
        IN_DOUBT,
        NO_REQUEST,
        NOT_ASKED,
        "does not manage",
    ),
    "held, with a pod": (
        loan(attrs.evolve(BUSY, hold_cause=RequestCause.PRESENCE, away_for=ASKED.away_for)),
        NOT_LENT,
        LISTED,
        NO_REQUEST,
        "held for you",
        "away for 1m",
    ),
    "lent, with an old hold": (
        loan(attrs.evolve(LENT, hold_cause=RequestCause.BY_HAND)),
        IS_LENT,
        LISTED,
        NO_REQUEST,
        BEGUN,
    ),
    "requested from Cluster API": (
        loan(attrs.evolve(requested(JOINED, 1), hold_cause=RequestCause.BY_HAND)),
        IS_LENT,
        LISTED,
        "is unanswered",
        LAST_RESORT,
        BEGUN,
    ),
    "a keep whose Node is gone": (
        loan(None, undelivered_keep_end=MORNING, keep_was_delivered=True),
        NOT_LENT,
        LISTED,
        "You keep it",
    ),
    "a keep that no Node has had": (
        loan(None, undelivered_keep_end=MORNING),
        NOT_LENT,
        LISTED,
        "keeps trying",
    ),
    "kept": (loan(KEPT), NOT_LENT, LISTED, "You keep it"),
    "a refused keep": (
        loan(CLOSED, undelivered_keep_end=MORNING, keep_was_refused=True),
        NOT_LENT,
        LISTED,
        "refuses it",
    ),
    "a waiting keep": (
        loan(ASKED, undelivered_keep_end=MORNING, owner_away_seconds=60),
        NOT_LENT,
        LISTED,
        "keeps trying",
        "away for 1m.",
    ),
    "held by day": (
        loan(attrs.evolve(HELD, away_for=ASKED.away_for), presence_signs={PresenceSign.UNLOCKED}),
        NOT_LENT,
        LISTED,
        NO_REQUEST,
        "taken back",
        "1m: your desktop",
    ),
}


def assert_lines(lines, parts) -> None:
    for line, part in zip(lines, parts, strict=True):
        assert part in line


def test_status_has_these_lines_and_no_others(subtests: pytest.Subtests) -> None:
    for name, (state, *parts) in STATUS.items():
        with subtests.test(name):
            assert_lines(status_lines(state, AgentConfig(match_commands=("steam",))), parts)


def test_status_names_all_of_the_list(subtests: pytest.Subtests) -> None:
    whole = parse(b'programs = ["steam", "except:helper"]\non_unlock = true')
    for config, source, *parts in (
        (whole, SOURCE, LISTED, "do not count", "desktop gives", NO_REQUEST, SOURCE),
        (AgentConfig(triggers=(UNLOCK,)), "", "desktop gives", NO_REQUEST),
        (AgentConfig(), SOURCE, "no list yet", NO_REQUEST),
        (AgentConfig(), "a file", "back: none.", NO_REQUEST),
    ):
        with subtests.test(parts[0]):
            assert_lines(status_lines(loan(None), config, source=source), [NOT_LENT, *parts])


def test_request_in_doubt_fails_and_promises_nothing(subtests: pytest.Subtests) -> None:
    for state, *parts in (
        (
            loan(KEPT, problem="x", has_undelivered_request=True),
            "not known",
            UNDELIVERED,
            LAST_RESORT,
            "You keep it",
        ),
        (loan(None, problem="x", has_undelivered_request=True), "not known", UNDELIVERED, LAST_RESORT),
        (loan(None, runs_kubernetes=True), "probably lent", "cannot ask", LAST_RESORT),
        (loan(LENT, has_undelivered_request=True), UNDELIVERED, LAST_RESORT),
    ):
        with subtests.test(parts[0]):
            assert_lines(answer_to_request(state).lines, parts)
            assert not answer_to_request(state).ok
            assert not answer_to_until(state).ok
            assert not has_nothing_to_keep(state, was_kept=False)


def test_until_fails_while_the_node_has_another_end() -> None:
    assert not answer_to_until(loan(KEPT, undelivered_keep_end=NOW)).ok
    assert "does not show your end" in answer_to_until(loan(CLOSED)).lines[-1]


def test_text_of_others_stays_on_its_line() -> None:
    text = "one\ntwo"
    node = attrs.evolve(requested(LENT, 1), request_reason=text, wake_at=NOW)
    config = AgentConfig(triggers=(UNLOCK,))
    for state, count in (
        (loan(node, alarm_problem=text), 4),
        (loan(None, problem=text), 3),
        (loan(None, problem=text, runs_kubernetes=True), 3),
    ):
        lines = status_lines(state, config, why_blind=text, failures={UNLOCK: text})
        assert "|".join(lines).count("one two") == count


def test_trigger_is_only_a_hope_without_consent() -> None:
    lines = status_lines(loan(attrs.evolve(LENT, managed=False)), AgentConfig(triggers=(UNLOCK,)))
    assert "desktop should give" in " ".join(lines)


@pytest.mark.parametrize(
    ("node", "since"),
    [
        (LENT, " on Tuesday 2027-03-23 at 18:00."),
        (attrs.evolve(JOINED, age=61), " on Tuesday 2027-03-23 at 18:59."),
        (attrs.evolve(LENT, lent_seconds=-60), "."),
    ],
)
def test_status_names_the_start_of_the_loan(node, since: str) -> None:
    assert list(status_lines(loan(node), AgentConfig(), UTC))[-1].endswith(f"{BEGUN}{since}")


def test_time_of_a_removed_request_is_not_overdue() -> None:
    assert loan(attrs.evolve(LENT, requested_at=NOW - timedelta(hours=1))).overdue_request_at is None


def test_until_and_cancel_say_what_remains() -> None:
    assert "--until has no effect" in answer_to_until(loan(requested(JOINED, 1))).lines[-1]
    assert answer_to_cancel(loan(KEPT), loan(CLOSED)).lines[0].endswith("may be lent by its schedule.")
