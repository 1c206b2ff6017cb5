"""Checks the laws of `tests/support/agent_host/` during an evening."""

import asyncio
from collections.abc import Callable

from fivespot.core import names
from tests.faults.seeded.desk import AgentDesk
from tests.faults.seeded.night import Night
from tests.faults.seeded.office import annotations_of
from tests.faults.seeded.referee import SOON, Referee
from tests.support.agent_host import commands, laws, word_laws
from tests.support.agent_host.host import Host

_ANSWER_TIMEOUT = 3.0
"""Seconds for which a command waits for the API server."""


class AgentLaws:
    """Watches the host of one desk, and reports to the referee."""

    def __init__(self, night: Night, desk: AgentDesk, referee: Referee) -> None:
        self._night = night
        self._desk = desk
        self._referee = referee

    def check(self) -> None:
        """Check all laws about what the agent does. Call this once in each tick."""
        self.check_now()
        for name in laws.broken(laws.SOON, self._desk.host, self._facts()):
            self._referee.limit(name, SOON, wrong=True)

    def check_now(self) -> None:
        """Check the laws that allow no delay."""
        for name in laws.broken(laws.ALWAYS, self._desk.host, self._facts()):
            self._referee.report(name)

    async def run(self, command: Callable[[Host], commands.Answer]) -> None:
        """Run a command of the owner, if the agent runs. Check its answer, unless the facts have changed."""
        if not self._desk.host.runs:
            return
        before = self._facts()
        answer = command(self._desk.host)
        self.check_now()
        await asyncio.sleep(_ANSWER_TIMEOUT)
        host = self._desk.host
        if self._facts() == before:
            for wrong in word_laws.broken_by(answer(), host, before):
                self._referee.report(wrong)

    def _facts(self) -> laws.Facts:
        node = self._desk.node
        machine = self._night.machines().get(node.name, {})
        reclaim = machine.get("spec", {}).get("reclaim", {})
        pods = node.server.world.store.items("pods")
        return laws.Facts(
            node=node.body,
            is_plain=True,
            keeps_awake=reclaim.get("keepAwake", False),
            wakes_up=reclaim.get("wakeUp", False),
            is_paused=names.CAPI_PAUSED_ANNOTATION in annotations_of(machine),
            has_pods=any(pod["spec"]["nodeName"] == node.name for _, pod in pods),
            has_stoppable_pods=bool(node.pods()),
            is_tended=bool(machine) and self._referee.calm_since(self._referee.now()),
        )
