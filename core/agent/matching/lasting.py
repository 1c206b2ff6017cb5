"""Decide for how long a match of a process lasts."""

from typing import NamedTuple

from fivespot.core.agent.matching.match import Field, Hit
from fivespot.core.agent.matching.process import ProcessFacts


class Earlier(NamedTuple):
    """An earlier hit of a process, with the start time, executable and name that the process had then."""

    hit: Hit
    started: int
    exe: bytes | None
    comm: bytes

    def hit_for(self, facts: ProcessFacts) -> Hit | None:
        """Return the earlier hit if it still applies to the process that has this pid now; else None.

        A launcher still counts after it has executed another program. A hit on a process title does not last:
        sshd changes its title back when the last terminal of a connection closes.
        """
        if facts.started != self.started:
            return None  # the pid was reused
        if facts.hangs:
            return self.hit  # the present title is unknown
        is_same_program = (facts.exe, facts.comm) == (self.exe, self.comm)
        if self.hit.field is Field.ARGV and is_same_program:
            return None
        return self.hit
