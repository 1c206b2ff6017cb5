"""The agent and the controller on one clock. Each step checks the laws of both."""

from collections.abc import Callable, Sequence
from datetime import timedelta
from typing import Final

import attrs

from tests.model.agent.cluster import own_host
from tests.model.laws import LawBroken
from tests.model.life import PASSES, Life
from tests.support.agent_host import commands, laws, word_laws
from tests.support.agent_host.host import Host
from tests.support.agent_host.truth import CHECK_INTERVAL

_CHECKS: Final = 4
"""So many checks of the host follow each move. They include a read of the Node, and a scan."""


@attrs.define
class Scene:
    """A machine with its host.

    Attributes:
        said: the agent's answers in this scene and all its copies.
    """

    life: Life
    controller_runs: bool = True
    said: set[str] = attrs.Factory(set)
    _reconciled: object = None

    def copy(self) -> Scene:
        life = self.life.copy()
        own_host(life)
        return attrs.evolve(self, life=life)

    @property
    def host(self) -> Host:
        return self.life.desk.host

    @property
    def facts(self) -> laws.Facts:
        life = self.life
        pods = [pod for pod in life.fake.pods if not pod.daemon]
        # The Node of a deleted Machine is left to Cluster API.
        has_machine = life.fake.capi is not None and not life.fake.capi.metadata.deleting
        has_node = life.may_touch_node if life.plain else has_machine
        return laws.Facts(
            node=self.host.cluster.body(),
            is_plain=life.plain,
            keeps_awake="awake" in life.edits,
            wakes_up="wakes" in life.edits,
            is_paused=life.paused,
            has_pods=bool(pods),
            has_stoppable_pods=any(not pod.deleting and (life.lent or not pod.skips_drain) for pod in pods),
            is_tended=self.controller_runs and has_node,
        )

    def run(self, command: Callable[[Host], commands.Answer]) -> None:
        """Run a command of the owner, and check its answer."""
        answer = command(self.host)
        self._check()
        # The agent pauses for up to a second between two syncs.
        self.wait(1)
        text = answer()
        self.said.add(text)
        _raise_first(word_laws.broken_by(text, self.host, self.facts))

    def go_on(self) -> None:
        """Let agent and controller react to a move. Then read `status`, without an effect on this scene."""
        self._check()
        self.reconcile()
        overdue = laws.SOON
        for _ in range(_CHECKS):
            self.wait(CHECK_INTERVAL)
            self.reconcile()
            overdue = [law for law in overdue if law(self.host, self.facts)]
        _raise_first([law.__name__ for law in overdue])
        if self.host.runs:
            self.copy().run(commands.status)

    def wait(self, seconds: float) -> None:
        """Let time pass in one leap, after which the agent runs before the controller."""
        self.life.wait_until(self.life.now + timedelta(seconds=seconds))
        self.host.advance(seconds)
        self._check()

    def reconcile(self) -> None:
        """Run the controller until it rests, if an object has changed or its requeue is due."""
        life = self.life
        life.silent = not self.host.is_healthy
        is_due = life.wake is not None and life.wake <= life.now
        if not self.controller_runs or (self._watched() == self._reconciled and not is_due):
            return
        if all(life.step() for _ in range(PASSES)):
            raise LawBroken("the controller does not come to rest")
        self._reconciled = self._watched()

    def _watched(self) -> object:
        life = self.life
        fake = life.fake
        return fake.machine, fake.capi, fake.node, fake.pods, life.provider, life.budget, life.process

    def _check(self) -> None:
        _raise_first(laws.broken(laws.ALWAYS, self.host, self.facts))


def _raise_first(broken: Sequence[str]) -> None:
    if broken:
        raise LawBroken(broken[0])
