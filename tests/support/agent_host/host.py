"""The threads of the agent, without threads: they notice the truth, call `step`, and perform its actions."""

import math
from typing import Final

import attrs

from fivespot.core.agent import actions, events
from fivespot.core.agent.decide import start, step
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.agent.owner.keeping import Keep
from fivespot.core.agent.owner.presence import PresenceSign
from fivespot.core.agent.owner.sessions import UNLOCK
from fivespot.core.agent.rules.requests import expects_request
from fivespot.core.agent.rules.triggers import load_limit
from fivespot.core.agent.state import AgentState, Clocks, Settings
from fivespot.core.protocol.request import reason_of_program
from tests.support.agent_host.network import Cluster, Link, Response, respond
from tests.support.agent_host.truth import CHECK_INTERVAL, Blindness, Truth

_EVENT_TAKES: Final = 1e-6
"""Seconds. The agent orders a question and a sync by their times."""
_BUSY_CORES: Final = 4
_MOST_CALLS: Final = 100
_HANGS: Final = (Blindness.HUNG_READ, Blindness.HUNG_WATCHER)


@attrs.define(kw_only=True, eq=False)
class Host(Truth):
    """A host with its agent. Its caller lets the time pass.

    Attributes:
        agent: the state of the running agent; None while it is stopped.
        on_the_wire: the call of the API server that is in flight, or its response.
        local_calls: those of logind and systemd that are in flight.
        early_answers: how many heartbeats have said "away" before the absence had lasted.
    """

    cluster: Cluster
    agent: AgentState | None = None
    on_the_wire: actions.NodeCall | Response | None = None
    local_calls: tuple[actions.SleepCall | actions.SetTimer | actions.SetDelayLock, ...] = ()
    early_answers: int = 0
    _arrives_at: float = math.inf
    _tick_at: float = math.inf
    _check_at: float = 0.0
    _is_scanning: bool = False
    _watched: tuple[str, ...] = ()
    _is_counted: bool = False
    _is_reported: bool = False
    _stored_list: str = ""
    _stored_matches: tuple[Match, ...] = ()
    _stored_keep: Keep | None = None

    @property
    def clocks(self) -> Clocks:
        return Clocks(self.cluster.now() + self.clock_error, self.uptime, self.awake)

    @property
    def runs(self) -> bool:
        return self.agent is not None and not self.asleep

    @property
    def is_healthy(self) -> bool:
        """Whether the agent runs, sees everything, and reaches its cluster promptly."""
        return self.runs and not self.blind and self.link is Link.UP and self.latency < 1

    @property
    def rests_for(self) -> float:
        """The seconds until the agent has something to do."""
        due_at = min(self._check_at, self._tick_at, self._arrives_at)
        return due_at - self.uptime if self.runs else CHECK_INTERVAL

    # What happens on the host

    def start_agent(self) -> None:
        """Start a new agent with the files of the last one."""
        self.stop_agent()
        self.doubt_at = self.uptime
        self.blind = dict.fromkeys(self.blind, self.uptime)
        self.agent, _ = start(
            Settings(),
            self.clocks,
            node_name=self.cluster.name,
            listed=self._stored_list,
            waiting=self._stored_matches,
            keep=self._stored_keep,
        )
        self.send(events.Tick())
        self.check()

    def stop_agent(self) -> None:
        """End the process. Its lock ends with it, and its timer stays."""
        self.agent = self.on_the_wire = self.seen = None
        self.lock = self.delay_lock = self.has_asked_by_hand = False
        self._is_scanning = self._is_counted = self._is_reported = False
        self.local_calls = self._watched = ()
        self._arrives_at = self._tick_at = math.inf

    def advance(self, seconds: float) -> None:
        """Move the clocks, and do what is due then."""
        self.uptime += seconds
        self.just_asked = False
        if self.asleep:
            self.doubt_at = self.uptime
            return
        self.awake += seconds
        if self.busy_since < math.inf:
            self.processor_time += _BUSY_CORES * seconds
        self.note_doubt()
        if self.uptime >= self._check_at:
            self.check()
        if self.uptime >= self._tick_at:
            self._tick_at = self.uptime + 2 * CHECK_INTERVAL
            self._decide(events.Tick())
        self._work(logind_answers=True)

    def start_program(self, name: str) -> None:
        self.program = name
        self.note_doubt()
        self._match()
        self._work()

    def end_program(self) -> None:
        self.program = ""
        self._is_counted = self._is_reported = False

    def unlock(self) -> None:
        self.unlocked = True
        if self.runs and self.shows_desktop:
            self.note_doubt()
            self.note_request()
            self.send(events.Unlocked(UNLOCK))

    def announce_sleep(self) -> None:
        self.stop_announced_at = self.uptime
        self.send(events.StopAnnounced(is_sleep=True))

    def announce_wake(self) -> None:
        self.stop_announced_at = math.inf
        self.send(events.StopEnded())

    def lose_events(self) -> None:
        if Blindness.HUNG_WATCHER not in self.blind:
            self.doubt_at = self.uptime
            self.send(events.ExecsLost())

    def toggle(self, fault: Blindness) -> None:
        """Begin a fault, or end it."""
        others = {it: since for it, since in self.blind.items() if it is not fault}
        self.blind = others if fault in self.blind else {**others, fault: self.uptime}
        self.note_doubt()
        self.check()

    # The monitors

    def send(self, event: events.Event) -> None:
        """Let the agent decide on an event, and perform all that takes no time."""
        self._decide(event)
        self._work()

    def check(self) -> None:
        """Send the readings of the host."""
        self._check_at = self.uptime + CHECK_INTERVAL
        if not self.runs or Blindness.HUNG_WATCHER in self.blind:
            return
        reads_load = load_limit(self.agent) is not None
        load_problem = self._problem(Blindness.NO_LOAD_READING) if reads_load else ""
        shows_unlock = self.unlocked and Blindness.NO_LOGIND not in self.blind
        readings = events.HostChecked(
            program_runs=self._is_counted,
            why_arguments_unread=self._problem(Blindness.UNREAD_ARGUMENTS),
            reading_since=self.blind.get(Blindness.HUNG_READ, math.inf) - self.uptime + self.awake,
            desktop=events.Desktop(
                self._problem(Blindness.NO_LOGIND), PresenceSign.UNLOCKED if shows_unlock else None
            ),
            processor_times={"user.slice": self.processor_time} if reads_load and not load_problem else None,
            load_problem=load_problem,
        )
        self.send(readings)

    def _problem(self, fault: Blindness) -> str:
        return fault.name.lower() if fault in self.blind else ""

    def _match(self) -> None:
        if not self.runs or not self.shows_programs or self.program not in self._watched or self._is_reported:
            return
        self._is_counted = True
        self.note_request()
        self._decide(events.Matched(reason_of_program(self.program), f"/usr/bin/{self.program}"))
        self._is_reported = expects_request(self.agent)

    # The effects

    def _decide(self, event: events.Event) -> None:
        if not self.runs:
            return
        self.uptime += _EVENT_TAKES
        self.agent, decided = step(self.agent, event, self.clocks)
        for action in decided:
            self._enqueue(action)
        if any(isinstance(it, actions.Exit) for it in decided):
            self.start_agent()

    def _enqueue(self, action: actions.Action) -> None:
        if isinstance(action, actions.NodeCall):
            self._begin_call(action)
        elif isinstance(action, actions.SleepCall | actions.SetTimer | actions.SetDelayLock):
            self.local_calls += (action,)
        elif isinstance(action, actions.BeginScan):
            self._is_scanning = True
            self._watched = action.config.wanted_pattern_texts
            self._is_reported &= not action.reports_known_matches
        elif isinstance(action, actions.ScheduleTick):
            self._tick_at = action.uptime
        elif isinstance(action, actions.StoreList):
            self._stored_list = action.text
        elif isinstance(action, actions.StoreMatches):
            self._stored_matches = action.matches
        elif isinstance(action, actions.StoreKeep):
            self._stored_keep = action.keep

    def _begin_call(self, call: actions.NodeCall) -> None:
        assert self.on_the_wire is None, "the agent has two calls in flight"
        self.on_the_wire = call
        self._arrives_at = self.uptime + self.latency
        says_away = isinstance(call, actions.WriteHeartbeat) and call.heartbeat.is_away
        if says_away and self.uptime < self.doubt_at + call.node.away_for.seconds:
            self.early_answers += 1

    def _work(self, *, logind_answers: bool = False) -> None:
        if not self.runs:
            return
        for _ in range(_MOST_CALLS):
            if self.local_calls and (logind_answers or not self.logind_is_slow):
                logind_answers = False
                self._answer_local_call()
            elif self.uptime >= self._arrives_at:
                self._deliver()
            elif self._is_scanning and self.blind.keys().isdisjoint(_HANGS):
                self._is_scanning = False
                self._match()
                self._decide(events.ScanFinished(why_incomplete=self._problem(Blindness.HIDDEN_PROCESSES)))
            else:
                return
        raise AssertionError("the agent makes calls in a loop")

    def _deliver(self) -> None:
        """Let a call reach the API server, or a response the agent."""
        arrived = self.on_the_wire
        if not isinstance(arrived, Response):
            self.on_the_wire = respond(self.cluster, self.link, arrived, self.clocks.now)
            self._arrives_at = self.uptime + self.latency
            return
        self.on_the_wire = None
        self._arrives_at = math.inf
        if arrived.body is not None:
            self.note_received(arrived.body)
        self._decide(arrived.event)

    def _answer_local_call(self) -> None:
        call = self.local_calls[0]
        self.local_calls = self.local_calls[1:]
        match call:
            case actions.ReadPower():
                self._decide(events.PowerRead(lock_is_held=self.lock))
            case actions.TakeLock():
                self.lock = Blindness.NO_LOGIND not in self.blind
                self._decide(events.LockAnswered(self._problem(Blindness.NO_LOGIND)))
            case actions.ReleaseLock():
                self.lock = False
            case actions.SetTimer():
                self.timer = call.at
                self._decide(events.TimerAnswered())
            case actions.SetDelayLock():
                problem = self._problem(Blindness.NO_LOGIND) if call.held else ""
                self.delay_lock = call.held and not problem
                self._decide(events.DelayLockAnswered(problem))
            case actions.Suspend():
                raise AssertionError("the agent suspends a host that has neither lid nor battery")
