"""Decide for how long a match of a process lasts."""

from typing import NamedTuple

from fivespot.core.agent.matching.match import Field, Hit
from fivespot.core.agent.matching.process import ProcessFacts


class EarlierHit(NamedTuple):
    """An earlier hit of a process, with the start time, executable and name that the process had then."""

    hit: Hit
    started: int
    exe: bytes | None
    comm: bytes

    def hit_for(self, facts: ProcessFacts) -> Hit | None:
        """Return the earlier hit if it still applies to the process that has this pid now; else None.

        A hit lasts even after the process has executed another program, as a launcher does. But a hit on the
        command line does not last while the program is the same: the process may rewrite that line, as sshd
        does when the last terminal of a connection closes. A hit in the normal form lasts even so: the
        program stays the same if it leaves its working directory, or if an upgrade moves a link.
        """
        if facts.started != self.started:
            return None  # the pid was reused
        if facts.read_hangs:
            return self.hit  # the present command line cannot be read
        is_same_program = (facts.exe, facts.comm) == (self.exe, self.comm)
        if self.hit.field is Field.ARGV and is_same_program and not self.hit.in_normal_form:
            return None
        return self.hit
