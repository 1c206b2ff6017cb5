"""Decide for how long a match of a process lasts."""

from typing import NamedTuple

from fivespot.core.agent.matching.match import Field, Hit
from fivespot.core.agent.matching.process import ProcessFacts


class Earlier(NamedTuple):
    """A hit, and the start and the names that its process had then."""

    hit: Hit
    started: int
    exe: bytes | None
    comm: bytes

    def hit_for(self, facts: ProcessFacts) -> Hit | None:
        """Return the hit if it still counts for the process with its pid.

        A launcher counts after it has become another program. A mere title does not: sshd changes it back
        when the last terminal of a connection closes.
        """
        only_title = self.hit.field is Field.ARGV and (facts.exe, facts.comm) == (self.exe, self.comm)
        return self.hit if facts.started == self.started and (facts.hangs or not only_title) else None
