"""The owner's commands. Each returns a function for its answer, so that time can pass before that."""

import math
from collections.abc import Callable
from datetime import timedelta
from typing import Final

from fivespot.core.agent.events import Event, HostRequested, KeepRequested, StatusAsked
from fivespot.core.agent.owner import by_hand
from fivespot.core.agent.owner.authors import Asker
from fivespot.core.agent.owner.keeping import CANCELLED_KEEP_END
from fivespot.core.agent.owner.status import Loan
from fivespot.core.agent.view import loan_of, status_of
from tests.support.agent_host.host import Host

type Answer = Callable[[], str]
_OWNER: Final = Asker(1000)


def status(host: Host) -> Answer:
    return _ask(host, StatusAsked(), lambda loan: status_of(host.agent, host.clocks, loan))


def request(host: Host) -> Answer:
    host.note_request()
    host.has_asked_by_hand = True
    return _ask(host, HostRequested(_OWNER.uid), lambda loan: by_hand.answer_to_request(loan).lines)


def keep(host: Host, seconds: float = 3600) -> Answer:
    host.note_request()
    host.kept_to = host.uptime + seconds
    event = KeepRequested(host.clocks.now + timedelta(seconds=seconds), _OWNER)
    return _ask(host, event, lambda loan: by_hand.answer_to_until(loan).lines)


def cancel(host: Host) -> Answer:
    host.kept_to = 0.0
    before = loan_of(host.agent, host.clocks, host.uptime)
    event = KeepRequested(CANCELLED_KEEP_END, _OWNER)
    return _ask(host, event, lambda loan: by_hand.answer_to_cancel(before, loan).lines)


def _ask(host: Host, event: Event, lines: Callable[[Loan], list[str]]) -> Answer:
    # The last sync may have begun at the present uptime, and must not count as the answer.
    asked_at = math.nextafter(host.uptime, math.inf)
    host.send(event)
    return lambda: "\n".join(lines(loan_of(host.agent, host.clocks, asked_at)))
