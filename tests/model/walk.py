"""A breadth-first walk through all states of a small closed world.

Three things can follow a state: a whole reconcile, a reconcile that crashes after its first write, and every
possible move. After a move, a reconcile follows, because two moves in a row equal one bigger move.
"""

import gc
from collections import deque
from collections.abc import Mapping, Sequence
from typing import Any

import attrs

from fivespot.core.decision.phase import Phase
from tests.model import life as lives
from tests.model.faulty_ports import DEFAULTS
from tests.model.fingerprint import fingerprint
from tests.model.laws import LawBroken
from tests.model.life import Life, Notes
from tests.model.moves import Move
from tests.model.recovery import behave, mend

Change = tuple[Phase | None, Phase | None]


@attrs.define(kw_only=True)
class Walk:
    """The result of a walk.

    Attributes:
        states: fingerprints, each with the shortest way there.
        complete: whether every reachable state was visited.
        broken: broken laws, with the way there.
        stranded: states from which a machine does not get where it is wanted.
        restless: states from which reconciles alone never end.
        changes: phase changes that were written.
        unset: the fields of `Observation` that had their default in every decision.
    """

    states: dict[Any, tuple[str, ...]] = attrs.field(factory=dict)
    edges: int = 0
    at_rest: int = 0
    complete: bool = True
    broken: list[str] = attrs.field(factory=list)
    stranded: list[str] = attrs.field(factory=list)
    restless: list[str] = attrs.field(factory=list)
    changes: set[Change] = attrs.field(factory=set)
    unset: set[str] = attrs.field(factory=lambda: set(DEFAULTS))


def walk(starts: Mapping[str, Life], moves: Sequence[Move], *, crashes: bool = False, limit: int) -> Walk:
    """Walk from these lives through at most `limit` states."""
    # A walk keeps nearly all that it makes, so the garbage collector would only cost time.
    gc.disable()
    try:
        return _Walker(moves=moves, cuts=(None, 1) if crashes else (None,), limit=limit).walk(starts)
    finally:
        gc.enable()


@attrs.define(kw_only=True)
class _Walker:
    moves: Sequence[Move]
    cuts: Sequence[int | None]
    limit: int
    found: Walk = attrs.field(factory=Walk)
    queue: deque[tuple[Any, Life, bool]] = attrs.field(factory=deque)
    moved: set[Any] = attrs.field(factory=set)
    good: set[Any] = attrs.field(factory=set)
    after: dict[Any, Any] = attrs.field(factory=dict)
    examples: dict[Any, Life] = attrs.field(factory=dict)

    def walk(self, starts: Mapping[str, Life]) -> Walk:
        notes = Notes(unset=self.found.unset)
        for name, start in starts.items():
            first = start.copy()
            for life in first.machines:
                life.notes = notes
            self._reach(first, (name,), moved=False)
        while self.queue:
            mark, life, again = self.queue.popleft()
            if life.fake.gone:
                continue
            if not again:
                self._passes(mark, life)
                self._ends_well(mark, life)
            if mark not in self.moved:
                self._moves(mark, life)
        self._all_settle()
        self.found.changes = {(_phase(before), _phase(after)) for before, after in notes.changes}
        return self.found

    def _reach(self, life: Life, way: tuple[str, ...], *, moved: bool) -> Any:
        mark = fingerprint(life)
        if mark not in self.found.states:
            if len(self.found.states) >= self.limit:
                self.found.complete = False
                return mark
            self.found.states[mark], self.examples[mark] = way, life
            if moved:
                self.moved.add(mark)
            self.queue.append((mark, life, False))
        elif not moved and mark in self.moved:
            self.moved.discard(mark)
            self.queue.append((mark, life, True))
        return mark

    def _passes(self, mark: Any, life: Life) -> None:
        way = self.found.states[mark]
        for cut in self.cuts:
            child = life.copy()
            self.found.edges += 1
            try:
                changed = child.step(cut)
                if not changed:
                    child.keeps_still()
                reached = self._reach(child, (*way, "pass" if cut is None else "crash"), moved=False)
                if cut is None:
                    self.found.at_rest += not changed
                    self.after[mark] = self._beyond(mark, child, reached) if changed else None
            except LawBroken as error:
                self.found.broken.append(f"{' > '.join(way)}: {error}")
                return

    def _beyond(self, mark: Any, life: Life, reached: Any) -> Any:
        """Return the next other state. A reconcile that only writes the report leads to an equal one."""
        beyond = life.copy()
        for _ in range(lives.PASSES):
            if reached != mark:
                return reached
            if not beyond.step():
                return None
            reached = fingerprint(beyond)
        return mark

    def _moves(self, mark: Any, life: Life) -> None:
        way = self.found.states[mark]
        child = life.copy()
        for move in self.moves:
            try:
                moved = move(child)
            except LawBroken as error:
                self.found.broken.append(f"{' > '.join((*way, move.__name__))}: {error}")
                return
            if moved:
                self.found.edges += 1
                self._reach(child, (*way, move.__name__), moved=True)
                child = life.copy()

    def _ends_well(self, mark: Any, life: Life) -> None:
        try:
            mended = life.copy()
            mend(mended)
            # Without faults, the next reconcile leads to a state that is checked in its turn.
            following = self.after.get(mark)
            if following == mark or following not in self.found.states or fingerprint(mended) != mark:
                behave(mended, self.good)
        except LawBroken as error:
            self.found.stranded.append(f"{' > '.join(self.found.states[mark])}: {error}")

    def _all_settle(self) -> None:
        for mark in self.after:
            here: Any = mark
            for _ in range(lives.PASSES):
                here = self.after.get(here)
                if here is None:
                    break
            else:
                # Fingerprints leave out the heartbeat, so a cycle of them may join two lives that both end.
                life = self.examples[mark].copy()
                if all(life.step() for _ in range(lives.PASSES)):
                    self.found.restless.append(" > ".join(self.found.states[mark]))


def _phase(text: str | None) -> Phase | None:
    return Phase(text) if text is not None else None
