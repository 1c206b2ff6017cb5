"""A breadth-first walk through all sequences of moves up to a length.

The agent's state has many times, so this walk merges no states.
"""

import functools
from collections import deque
from collections.abc import Mapping, Sequence

import attrs

from tests.model import life as lives
from tests.model.agent.cluster import add_host
from tests.model.agent.moves import Move
from tests.model.agent.scene import Scene
from tests.model.laws import LawBroken
from tests.model.plain_node import states
from tests.support.agent_host.network import Link


@attrs.frozen
class Start:
    """The edits of a new machine's spec, and the moves that follow."""

    edits: tuple[str, ...]
    moves: tuple[Move, ...] = ()

    def then(self, *more: Move) -> Start:
        return Start(self.edits, (*self.moves, *more))


@attrs.frozen
class World:
    """Named starts, and the moves that can follow them in any order."""

    starts: Mapping[str, Start]
    moves: Sequence[Move]


@attrs.define
class Walk:
    """The broken laws, each with its way, the shortest first; and all that the agent has said."""

    broken: list[str] = attrs.Factory(list)
    said: set[str] = attrs.Factory(set)


@functools.cache
def scene_at(start: Start) -> Scene:
    """Return the scene after a start. Copy it before a change."""
    if start.moves:
        scene = scene_at(Start(start.edits, start.moves[:-1])).copy()
        assert start.moves[-1](scene), start.moves[-1].__name__
    else:
        scene = Scene(lives.start(edits=frozenset(start.edits)))
        if scene.life.plain:
            scene.life.fake.node = states.registered()
        add_host(scene.life, Link.UP)
    scene.go_on()
    return scene


def walk(world: World, length: int) -> Walk:
    """Make each sequence of at most `length` moves, from each start."""
    found = Walk()
    queue: deque[tuple[tuple[str, ...], Scene]] = deque()
    for name, start in world.starts.items():
        try:
            queue.append(((name,), attrs.evolve(scene_at(start), said=found.said)))
        except LawBroken as error:
            found.broken.append(f"{name}: {error}")
    while queue:
        before, parent = queue.popleft()
        for move in world.moves:
            way = (*before, move.__name__)
            scene = parent.copy()
            try:
                if not move(scene):
                    continue
                scene.go_on()
            except LawBroken as error:
                found.broken.append(f"{' > '.join(way)}: {error}")
                continue
            if len(way) <= length:
                queue.append((way, scene))
    return found
