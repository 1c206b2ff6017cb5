"""An evening at one desk, whose events a seed chooses."""

import asyncio
from collections.abc import Callable
from contextlib import suppress

from fivespot.core.protocol.heartbeat import Heartbeat
from tests.faults.seeded.desk import AgentDesk
from tests.faults.seeded.night import PLAIN, Night
from tests.faults.seeded.office import annotations_of
from tests.faults.seeded.owner_laws import OwnerLaws
from tests.support.site.plain_node import PROGRAM

DESK, SERVER = f"{PLAIN}desk", "server"
"""The desk, and a machine of Cluster API with `keepAwake`."""
AWAY_FOR_CHOICES = ("20s", "45s", "2m")


class Evening:
    """What can happen at the desk. `told` has each event with its time."""

    def __init__(self, night: Night) -> None:
        self.night, self.here, self.chance = night, night.here, night.chance
        if self.chance.random() < 0.3:
            night.protected.add(DESK)
        self.desk = AgentDesk(night.register(DESK))
        self.laws = OwnerLaws(night, self.desk)
        self.told: list[str] = []
        self.reclaim = {
            "awayFor": self.chance.choice(AWAY_FOR_CHOICES),
            "keepAwake": self.chance.random() < 0.5,
        }
        self.reclaim["requireAgent"] = self.chance.random() < 0.2
        self.reclaim["wakeUp"] = self.reclaim["keepAwake"]
        self.reclaim["onUnlock"] = self.chance.random() < 0.5
        night.add(DESK, killIfCommands=[PROGRAM], reclaim=self.reclaim)

    async def happens(self, *events: Callable[[Evening], object]) -> None:
        """Let each event happen after a pause, or just when the Node changes."""
        for event in events:
            if self.chance.random() < 0.4:
                await self._next_change()
            else:
                await self.night.pause(0, self.chance.choice((10, 60, 60, 400)))
            self.told.append(f"{self.laws.now():.1f} {event.__name__}")
            if (waits := event(self)) is not None:
                await waits

    async def _next_change(self) -> None:
        def state() -> object:
            node = self.desk.node
            return node.is_lent, node.is_open, (self.desk.read().heartbeat or Heartbeat()).is_away

        before = state()
        with suppress(TimeoutError):
            async with asyncio.timeout(150):
                await self.here.until(lambda: state() != before)

    def edit_reclaim(self, **fields: object) -> None:
        self.reclaim = {key: value for key, value in (self.reclaim | fields).items() if value is not None}
        self.night.edit(DESK, reclaim=self.reclaim)

    def drop_annotations(self, *keys: str) -> None:
        found = annotations_of(self.here.machine(DESK))
        self.here.edit(DESK, annotations={key: text for key, text in found.items() if key not in keys})
