"""The entry to write for a running program, which `match` shows when a listed entry matches nothing.

No manifest shows a host's files, so only the host can tell that `Visual Studio Code` runs as `code`. The
entry comes from the process alone. A guess from the words of the missed entry would mislead: `GNOME Builder`
shares one with `gnome-shell`.
"""

import re
from collections.abc import Iterable, Iterator
from typing import Final

import attrs

from fivespot.core.agent.config.mistakes import entry_for_name
from fivespot.core.agent.config.patterns import Pattern, read_entry
from fivespot.core.agent.matching.certain_script import certain_script
from fivespot.core.agent.matching.match import Matcher
from fivespot.core.agent.matching.normal_form import PathLookups
from fivespot.core.agent.matching.ownership import belongs_to_pod
from fivespot.core.agent.matching.proc_stat import Usage
from fivespot.core.agent.matching.process import AgentIdentity, ProcessFacts
from fivespot.core.agent.matching.programs import basename, is_runtime, undeleted
from fivespot.core.agent.matching.variants import is_interpreter
from fivespot.core.kubernetes.distributions import KUBERNETES_EXECUTABLES

_MAX_SUGGESTIONS: Final = 10
_BEFORE_VERSION: Final = re.compile(rb"(.{3,}?)(?:(?:[-_]v?)?\d+\.\d.*|-\d+)")
_FIRST_LOGIN_UID: Final = 1000
_RESERVED_UIDS: Final = range(61184, 65536)
"""The dynamic users of systemd's services, and `nobody`."""


@attrs.frozen
class Suggestion:
    """An entry that fires for a process, and that `init` accepts.

    `is_too_wide` says that the entry names an interpreter, and so fires for each script that this runs.
    """

    entry: str
    is_too_wide: bool
    executable: bytes
    usage: Usage

    @property
    def is_of_system_account(self) -> bool:
        """Whether no person runs the process. False if its user is unknown."""
        uid = self.usage.uid
        return uid is not None and (uid < _FIRST_LOGIN_UID or uid in _RESERVED_UIDS)


def suggestion_for(
    facts: ProcessFacts,
    usage: Usage,
    matcher: Matcher,
    itself: AgentIdentity,
    lookups: PathLookups | None = None,
) -> Suggestion | None:
    """Return the entry for a process, under the exceptions of `matcher`.

    Return None for a process that never counts, for Kubernetes, and if no entry can name the program. Also if
    the executable is unknown: the process may have put any text into its other names.
    """
    exe = undeleted(facts.exe or b"")
    if not exe or belongs_to_pod(facts) or _is_of_cluster(exe):
        return None
    script = certain_script(facts, exe, lookups)
    for name in (*_names_of(script), *_names_of(exe)):
        entry = entry_for_name(name.decode(errors="surrogateescape"))
        if entry and matcher.fires_alone(read_entry(entry), facts, itself, lookups):
            return Suggestion(entry, is_interpreter(name), exe, usage)
    return None


def names_program(firing_entries: Iterable[Pattern]) -> bool:
    """Whether a process needs no suggestion. An entry such as `java` fires, too, but does not name it."""
    return not all(is_interpreter(basename(pattern.text.encode())) for pattern in firing_entries)


def largest(suggestions: Iterable[Suggestion]) -> list[Suggestion]:
    """Return the first entries, each once, by their largest process.

    System accounts come after people. A process of unknown size, which may just have ended, comes last.
    """

    def rank(it: Suggestion) -> tuple[bool, bool, int]:
        return not it.usage.resident_bytes, it.is_of_system_account, -it.usage.resident_bytes

    by_entry: dict[str, Suggestion] = {}
    for each in sorted(suggestions, key=rank):
        by_entry.setdefault(each.entry, each)
    return [*by_entry.values()][:_MAX_SUGGESTIONS]


def _names_of(path: bytes) -> Iterator[bytes]:
    """The name without its version comes first, because it still matches after an upgrade."""
    name = basename(path)
    if versioned := _BEFORE_VERSION.fullmatch(name):
        yield versioned[1]
    yield name


def _is_of_cluster(exe: bytes) -> bool:
    return any(map(is_runtime, _names_of(exe))) or re.search(KUBERNETES_EXECUTABLES, exe) is not None
