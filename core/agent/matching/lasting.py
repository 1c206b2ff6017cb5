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
        A hit is a match of the process with an entry of the program list. If the read of the arguments hangs,
        a hit on the title stays.
        """
        only_title = self.hit.field is Field.ARGV and (facts.exe, facts.comm) == (self.exe, self.comm)
        return self.hit if facts.started == self.started and (facts.hangs or not only_title) else None
