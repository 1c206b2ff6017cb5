"""The agent's decision without a host: the test gives each event, and each result of a call."""

from datetime import timedelta

import attrs

from fivespot.core.agent.actions import Action, Log, SetProblem
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.decide import start, step
from fivespot.core.agent.events import (
    CallFailed,
    CallFailure,
    Event,
    HostChecked,
    NodeRead,
    ScanFinished,
    StatusAsked,
    Tick,
)
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.status import Loan
from fivespot.core.agent.state import Settings
from fivespot.core.agent.view import loan_of
from tests.agent.stepped import HostClocks
from tests.core.agent.owner.states import ASKED, CLOSED, NOW

HOUR = timedelta(hours=1)
LENT = attrs.evolve(CLOSED, closed=False, lent_since="x", lent_seconds=3600)
JOINED = attrs.evolve(CLOSED, uid="new", closed=False)
STEAM = AgentConfig(match_commands=("steam",))
CONFLICT, REFUSED, OUTAGE = (CallFailed("desk-7", it, it.name) for it in CallFailure)


class Steps:
    """A state, and the actions that the test has not taken yet."""

    def __init__(self, listed=STEAM, keep=None, waiting=(), started_after=0, **settings) -> None:
        self.clock = HostClocks(NOW)
        self.clock.advance(started_after)
        settings = Settings(list_file=None if isinstance(listed, str) else "a file", **settings)
        self.state, actions = start(
            settings, self.clock(), node_name="desk-7", listed=listed, keep=keep, waiting=waiting
        )
        self._actions = list(actions)

    def send(self, *events: Event) -> Steps:
        for event in events:
            self.state, actions = step(self.state, event, self.clock())
            self._actions += actions
        return self

    def wait(self, seconds: float) -> Steps:
        self.clock.advance(seconds)
        return self.send(Tick())

    def answer(self, *results: NodeState | Event) -> Steps:
        """Give the next calls of the API server these results. Begin a sync if none is under way."""
        for result in results:
            if self.call is None:
                self.wait(max(0, self.state.sync.not_before - self.clock.uptime))
            if self.call is None:
                self.send(StatusAsked())
            self.send(NodeRead("desk-7", result) if isinstance(result, NodeState) else result)
        return self

    def scan(self, **readings) -> Steps:
        return self.send(HostChecked(**readings), ScanFinished())

    def take(self, kind) -> list[Action]:
        """Return the actions of this type since the last call for it."""
        found = [it for it in self._actions if isinstance(it, kind)]
        self._actions = [it for it in self._actions if not isinstance(it, kind)]
        return found

    def problems(self, part: str) -> list[str]:
        return [it.text for it in self.take(SetProblem) if it.part == part]

    def logged(self) -> list[str]:
        return [it.message for it in self.take(Log)]

    @property
    def call(self):
        return self.state.sync.call_in_flight

    @property
    def next_sync_in(self) -> float:
        return round(self.state.sync.tick_at - self.clock.uptime, 2)

    @property
    def loan(self) -> Loan:
        return loan_of(self.state, self.clock(), 0)


def away(node=ASKED) -> Steps:
    """Return an agent that has watched the absence of its owner for `awayFor`."""
    agent = Steps().answer(node).scan()
    for _ in range(8):
        agent.clock.advance(9)
        agent.scan()
    return agent
