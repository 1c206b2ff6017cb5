"""The laws about the owner of a desk, checked from outside.

| law     | statement                                                                              |
| ------- | -------------------------------------------------------------------------------------- |
| away    | with `awayFor`, a Node opens only after its agent has said "away" during this loan     |
| visit   | one visit of the owner causes one reclaim at most; an operator's hold stays            |
| return  | without faults, the Node opens after the absence, and after the end of a keeping       |
| return  | an absence cancels the drain of a machine that is wanted again                         |
| kept    | no Node is lent before the end of `request --until`                                    |
| privacy | question and answer are on the Node only while the machine is wanted                   |
| truth   | a waiting machine is as wanted, unless its agent does not answer: a condition says so  |
| awake   | with `keepAwake`, only a lent Node has `awake-until`, and it is at most two hours away |

`phase_laws.py` and `agent_laws.py` have further laws.
"""

import asyncio
from datetime import timedelta

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.store import Revision
from fivespot.core import names
from fivespot.core.agent.node import node_state
from fivespot.core.api.duration import Duration
from fivespot.core.protocol.heartbeat import Heartbeat
from tests.faults.seeded.agent_laws import AgentLaws
from tests.faults.seeded.desk import ON_ITS_WAY, READS, AgentDesk
from tests.faults.seeded.night import SHUTDOWN, Night
from tests.faults.seeded.office import annotations_of
from tests.faults.seeded.phase_laws import PhaseLaws, is_offered, is_steady, needs_release
from tests.faults.seeded.referee import SLACK, SOON, TICK, Referee
from tests.support.site.plain_node import CLOSED, begins_a_loan
from tests.support.site.site import MACHINES

BY_HAND = "maintenance"
"""The reason of an operator's request."""
_NOTICED = 300.0
"""Seconds after which a condition names an agent that does not answer."""
_AGENT_FAULTS = ("AgentNotSeen", "AgentSilent", "AgentOutdated")
_LOOP, _LOOP_SECONDS = 40, 60.0


class OwnerLaws(Referee):
    """Watches one desk, and the label of each machine's Node.

    Attributes:
        held_by_hand: whether a hold of an operator's request has begun, and no user has ended it.
    """

    def __init__(self, night: Night, desk: AgentDesk) -> None:
        super().__init__(night)
        self._here, self._desk, self._name = night.here, desk, desk.node.name
        self.held_by_hand = False
        self.phases = PhaseLaws(night, self)
        self.agent = AgentLaws(night, desk, self)
        self._reclaimed_visit: float | None = None
        self._last_reclaim: Object = {}
        self._writes: list[float] = []
        for server in (self._here.management, self._here.child):
            server.world.store.listen(self._changed)

    async def run(self) -> None:
        """Check the laws that have a time limit, until cancelled."""
        while True:
            await asyncio.sleep(TICK)
            for name, machine in self._night.machines().items():
                self._check_sleep(name, machine)
                if name == self._name:
                    self._check(machine)
            self.phases.check()
            self.agent.check()
            self.end_tick()

    def forget_visit(self) -> None:
        """Allow one more reclaim: a restore, or a spec without `awayFor`, has lent the host again."""
        self._reclaimed_visit = None

    # What must happen in time

    def _check(self, machine: Object) -> None:
        desk, node, away_for = self._desk, self._desk.read(), _away_for(machine)
        kept, paused = (
            node.is_kept(self._here.clock.now()),
            names.CAPI_PAUSED_ANNOTATION in annotations_of(machine),
        )
        self.lasts("awayFor is set", holds=away_for is not None)
        self.lasts("the Node is kept", holds=kept)
        wanted = is_offered(self._night, machine) and not kept and not needs_release(machine)
        said = (
            names.WANTED_UNTIL_ANNOTATION in annotations_of(desk.node.body)
            or (node.heartbeat or Heartbeat()).is_away
        )
        asked_in_vain = node.closed and said and not (wanted and away_for is not None)
        self.limit("privacy: a Node that is not wanted is asked", SOON, wrong=asked_in_vain and not paused)
        self.limit("kept: the Node stays open", SOON, wrong=kept and desk.node.is_open and not paused)
        answers, there = desk.works and not desk.old, desk.there_since is not None
        # A closed Node tells only a present agent of its pods.
        heard = desk.works and not (node.closed and desk.old)
        works = there and heard and bool(desk.node.pods())
        self.limit(
            "away: a pod runs beside the owner's program", SOON, wrong=works and node.config_text != ""
        )
        due = wanted and not paused and is_steady(machine)
        since = max(desk.left_at, desk.doubt_at)
        if due and not there and (answers or away_for is None) and not desk.node.is_open:
            limit = (away_for or 0) + SHUTDOWN + 2 * SOON
            self.limit(f"return: the Node stays closed in the absence since {since:.0f}", limit, wrong=True)
        left = self.now() - since > (away_for or 0)
        drained = due and answers and not there and left and desk.node.is_lent and not desk.node.is_open
        self.limit(
            "return: a drain goes on although the owner is away",
            SOON,
            wrong=drained and not node.has_reclaim_request,
        )
        if not due or away_for is None or not node.closed:
            return
        as_wanted, agent = (self._here.condition(name, self._name) for name in ("AsWanted", "AgentReady"))
        if answers and there:
            # A new controller trusts a heartbeat only after its renewal.
            healthy = as_wanted.get("status") == "True" and machine["status"]["decidedBy"] in (
                "Owner",
                "Reclaim",
            )
            self.limit("truth: a waiting machine is not as wanted", _NOTICED / 2, wrong=not healthy)
        told = as_wanted.get("status") == "False" and agent.get("reason") in _AGENT_FAULTS
        # A new machine, or a new question, gives the agent its time to start again.
        question = f"{away_for} s of {machine['metadata']['uid']}"
        self.limit(
            f"truth: no condition names the agent for {question}",
            _NOTICED,
            wrong=not (desk.host.runs or told),
        )

    def _check_sleep(self, name: str, machine: Object) -> None:
        night, now = self._night, self._here.clock.now()
        until = node_state(body).awake_until if (body := self._here.node(name)) else None
        if name in night.plain:
            lent = night.plain[name].is_lent
        elif not (lent := night.has_joined(name)):
            return  # the Node is deleted with its Machine
        if names.CAPI_PAUSED_ANNOTATION in annotations_of(machine):
            return
        awake = lent and machine["spec"].get("reclaim", {}).get("keepAwake", False)
        sleeps = until is None or until < now + timedelta(minutes=55)
        self.limit(f"awake: {name} may sleep while it is lent", SOON, wrong=awake and sleeps)
        self.limit(f"awake: {name} cannot sleep", SOON, wrong=not awake and until is not None)

    # What must never happen

    def _changed(self, change: Revision) -> None:
        old, new, node = change.old, change.new, self._desk.node
        if not (old and new):
            return
        if change.resource == MACHINES and change.key[1] == self._name:
            self._check_reclaim(*(each.get("status", {}).get("reclaim", {}) for each in (old, new)))
        if change.resource != "nodes" or node.by_user:
            return
        until = node_state(new).awake_until
        if until is not None and until > self._here.clock.now() + timedelta(hours=2):
            self.report(f"awake: {change.key[1]} stays awake for more than two hours")
        if change.key[1] != self._name:
            return
        self._writes.append(self.now())
        if len(self._writes) > _LOOP and self.now() - self._writes[-_LOOP] < _LOOP_SECONDS:
            self.report("return: the Node is written in a loop")
        if node_state(old).is_kept(
            self._here.clock.now()
        ) and names.KEPT_UNTIL_ANNOTATION not in annotations_of(new):
            self.report("kept: the end of a keeping is removed")
        opens = CLOSED in (old["spec"].get("taints") or ()) and node.is_open
        if opens or begins_a_loan(change):
            self._check_loan(opens=opens)

    def _check_loan(self, *, opens: bool) -> None:
        desk, node = self._desk, self._desk.read()
        if node.is_kept(self._here.clock.now()):
            self.report("kept: the Node is lent")
        if self.held_by_hand:
            self.report("visit: the Node is lent under the hold of an operator")
        if node.away_for is None:
            self.forget_visit()
            if self.is_known("awayFor is set") and _away_for(self._here.machine(self._name)) is not None:
                self.report("away: the Node is lent without the question")
        elif opens:
            if not node.lent_since or desk.vouched != node.lent_since:
                self.report("away: the Node opens, and no agent has said away during this loan")
            there = desk.there_since is not None
            seconds = self.now() - (desk.left_at if desk.there_since is None else desk.there_since)
            early = seconds > ON_ITS_WAY + READS and (there or seconds < node.away_for.seconds - SLACK)
            if early and desk.works:
                self.report("away: the Node opens while its owner is there, or has just left")

    def _check_reclaim(self, old: Object, new: Object) -> None:
        if new.get("state") == "Held" and old.get("state") == "InProgress" and new["reason"] == BY_HAND:
            self.held_by_hand = True
        visit = self._desk.there_since
        begins = new.get("state") == "InProgress" and not any(
            each.get("requestedAt") == new.get("requestedAt") for each in (old, self._last_reclaim)
        )
        if not begins:
            return
        self._last_reclaim = new
        if visit is not None and new["reason"].startswith("process-match"):
            if visit == self._reclaimed_visit:
                self.report("visit: one visit causes a second reclaim")
            self._reclaimed_visit = visit


def _away_for(machine: Object) -> int | None:
    text = machine["spec"].get("reclaim", {}).get("awayFor")
    return Duration.parse(text).seconds if text else None
