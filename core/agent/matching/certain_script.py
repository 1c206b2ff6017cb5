"""The script of a process, if it is safe to show.

The matcher may take any argument for a script, because a wrong guess only matches nothing. But a printed
guess may be a secret: the value of an unknown option, as in `node --tls-keylog FILE`, or a part of a title.
"""

from typing import Final

from fivespot.core.agent.matching.normal_form import PathLookups
from fivespot.core.agent.matching.process import COMM_BYTES, ProcessFacts
from fivespot.core.agent.matching.programs import SUFFIXES, WINE, Operand, basename, word_set
from fivespot.core.agent.matching.r_and_julia import r_or_julia_script
from fivespot.core.agent.matching.variants import is_interpreter, scripts_of

_WITH_KNOWN_SHORT_OPTIONS: Final = word_set("python pypy java javaw")
"""Their grammars have each option with one dash that takes a value."""


def certain_script(facts: ProcessFacts, exe: bytes, lookups: PathLookups | None) -> bytes:
    """Return the script, module, jar or class that the executable `exe` runs; empty in doubt."""
    if script := r_or_julia_script(exe, facts.argv):
        return script.path
    for script in scripts_of(facts, exe)[:1]:
        if _is_certain(script, facts, exe, lookups):
            return script.path
    return b""


def _is_certain(script: Operand, facts: ProcessFacts, exe: bytes, lookups: PathLookups | None) -> bool:
    if script.interpreter == WINE:
        return is_interpreter(basename(exe)) and script.path.lower().endswith(b".exe")
    was_started_by_shebang = b"/" in script.path and basename(script.path)[:COMM_BYTES] == facts.comm
    if was_started_by_shebang:
        return True
    has_original_command_line = is_interpreter(basename(exe)) and is_interpreter(basename(facts.argv[0]))
    if not has_original_command_line or _may_be_other_argument(script, facts.argv):
        return False
    if not script.is_path or script.path.endswith(SUFFIXES):
        return True
    return lookups is not None and bool(lookups.paths_of(script.path, is_guess=True))


def _may_be_other_argument(script: Operand, argv: tuple[bytes, ...]) -> bool:
    before = argv[1 : -len(script.arguments) - 1]
    last = before[-1] if before else b""
    if any(argument.startswith(b"@") for argument in before):
        return True  # Java's argument file may name the class
    if last.startswith(b"--"):
        return b"=" not in last and last not in (b"--", b"--module")
    return last.startswith((b"-", b"+")) and script.interpreter not in _WITH_KNOWN_SHORT_OPTIONS
