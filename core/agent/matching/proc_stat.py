"""The fields of /proc/PID/stat and status that the agent uses. See proc_pid_stat(5), proc_pid_status(5)."""

import re

import attrs

from fivespot.core.agent.matching.process import DEAD_STATES, ProcessFacts

_PF_EXITING = 0x00000004
_PF_KTHREAD = 0x00200000
# Positions after `pid (comm)`.
_STATE = 0
_PPID = 1
_GROUP = 2
_SESSION = 3
_FLAGS = 6
_THREADS = 17
_STARTED = 19
_EXIT_SIGNAL = 35


@attrs.frozen(kw_only=True)
class Stat:
    """One reading of /proc/PID/stat. `group` is the process group; `is_thread` is false for a main thread."""

    comm: bytes
    state: str
    ppid: int
    group: int
    session: int
    is_kernel_thread: bool
    is_thread: bool
    threads: int
    started: int
    exiting: bool

    @property
    def is_dead(self) -> bool:
        """Whether the process has ended, or is ending."""
        return self.exiting or self.state in DEAD_STATES


def parse_stat(text: bytes) -> Stat | None:
    """Parse the text of /proc/PID/stat; None if it is incomplete or malformed.

    `comm`, the process's name, is in parentheses and may itself contain parentheses. So the other fields
    begin after the last `)`.
    """
    opening = text.find(b"(")
    closing = text.rfind(b")")
    fields = text[closing + 1 :].split()
    if opening < 0 or closing < opening or len(fields) <= _STARTED:
        return None
    try:
        return Stat(
            comm=text[opening + 1 : closing],
            state=fields[_STATE].decode("ascii"),
            ppid=int(fields[_PPID]),
            group=int(fields[_GROUP]),
            session=int(fields[_SESSION]),
            is_kernel_thread=bool(int(fields[_FLAGS]) & _PF_KTHREAD),
            # The exit signal is -1 for each thread but the main one. A slice allows for a missing field.
            is_thread=fields[_EXIT_SIGNAL : _EXIT_SIGNAL + 1] == [b"-1"],
            threads=int(fields[_THREADS]),
            started=int(fields[_STARTED]),
            exiting=bool(int(fields[_FLAGS]) & _PF_EXITING),
        )
    except ValueError:
        return None


@attrs.frozen
class Usage:
    """The real user of a process, and its memory. They are None and 0 if they are unknown."""

    uid: int | None = None
    resident_bytes: int = 0


def parse_usage(text: bytes) -> Usage:
    """Parse the text of /proc/PID/status."""
    numbers = dict(re.findall(rb"^(Uid|VmRSS):\s+(\d+)", text, re.MULTILINE))
    uid = int(numbers[b"Uid"]) if b"Uid" in numbers else None
    return Usage(uid, int(numbers.get(b"VmRSS", 0)) * 1024)


def is_orphan_of(ended: ProcessFacts, other: Stat, parent: Stat | None) -> bool:
    """Whether the process `ended` seems to have started the younger process `other`.

    `parent` is the present parent of `other`; None if it is unknown. If a launcher in the owner's list of
    programs has ended but has left such a child, the owner still needs the host.
    """
    if other.ppid == ended.pid:
        return True
    # An orphan keeps its process group. Its new parent, init or a service manager, is in another session.
    is_adopted = parent is not None and parent.session != other.session
    return is_adopted and other.group == ended.group
