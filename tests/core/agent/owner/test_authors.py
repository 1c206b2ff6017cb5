"""Who may shorten a `request --until`."""

from datetime import UTC, datetime, timedelta

import pytest

from fivespot.core.agent.owner.authors import Asker, keep_ends_after_request, uid_with_later_keep

NOW = datetime(2026, 3, 2, tzinfo=UTC)
FIRST, SECOND, MEMBER = Asker(1), Asker(2), Asker(3, is_privileged=True)
ROWS = {
    "no author": ({}, SECOND, 0, {}, None),
    "the author shortens": ({1: 72}, FIRST, 1, {1: 1}, None),
    "the author cancels": ({1: 72}, FIRST, 0, {}, None),
    "another shortens": ({1: 72}, SECOND, 1, {1: 72}, 1),
    "another cancels": ({1: 72}, SECOND, 0, {1: 72}, 1),
    "another lengthens": ({1: 72}, SECOND, 80, {1: 72, 2: 80}, None),
    "then shortens that": ({1: 72, 2: 80}, SECOND, 75, {1: 72, 2: 75}, None),
    "then cancels": ({1: 72, 2: 80}, SECOND, 0, {1: 72}, 1),
    "the first cancels": ({1: 72, 2: 80}, FIRST, 0, {2: 80}, 2),
    "the first's time is over": ({1: -1, 2: 80}, SECOND, 0, {}, None),
    "a member shortens": ({1: 72, 2: 2}, MEMBER, 5, {1: 5, 2: 2, 3: 5}, None),
    "a member cancels": ({1: 72, 2: 80}, MEMBER, 0, {}, None),
}


def at(hours: int) -> datetime:
    return NOW + timedelta(hours=hours)


def test_only_privileged_users_shorten_anothers_end(subtests: pytest.Subtests) -> None:
    for name, (before, asker, hours, after, author) in ROWS.items():
        with subtests.test(name):
            ends = keep_ends_after_request({uid: at(it) for uid, it in before.items()}, asker, at(hours), NOW)
            assert ends == {uid: at(it) for uid, it in after.items()}
            assert uid_with_later_keep(ends, at(hours)) == author
