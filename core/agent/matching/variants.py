"""Find the scripts of a process, whatever the distribution calls their interpreter.

A variant only reveals the script. It gives the interpreter no further name: `python` is not `python3`.
"""

import re
from typing import Final

from fivespot.core.agent.matching.process import COMM_BYTES, ProcessFacts
from fivespot.core.agent.matching.programs import (
    INTERPRETERS,
    WINE,
    Operand,
    basename,
    interpreter,
    only_mentions,
    operands_of,
)

_VARIANT: Final = re.compile(
    rb"(?:\.|platform-|system-|bsd-|debug)?"
    rb"(?P<name>[a-z]+)"
    rb"(?:-?[0-9][0-9.]*[dmtu]*)?"  # the version, and Python's flags for a build
    rb"(?:[-.](?:c|mri|dbg|debug|static|real|bin|wrapped|ruby[0-9.]+|\w+-linux-\w+)){0,2}"
)
"""The builds of an interpreter. Any other word makes it a tool, such as `ruby-lsp` or `node_exporter`."""
_DIALECTS: Final = {
    **dict.fromkeys((b"csh", b"tcsh", b"lksh", b"oksh", b"pdksh", b"posh", b"yash"), b"sh"),
    **dict.fromkeys((b"graalpy", b"pyston"), b"python"),
    **dict.fromkeys((b"truffleruby", b"julia", b"lua", b"luajit", b"php", b"tclsh", b"wish"), b"ruby"),
}
"""Further interpreters, and the one whose grammar finds their script, too."""


def scripts_of(facts: ProcessFacts, exe: bytes) -> list[Operand]:
    """Return the programs that a process interprets. `exe` is the path of its executable."""
    if not facts.argv:
        return []
    name = _interpreter_of(basename(exe))
    if name not in INTERPRETERS:
        started_as = basename(facts.argv[0])
        has_one_name = name == started_as == facts.comm and not facts.is_of_windows
        if has_one_name:
            return []
        if only_mentions(name, comm=b""):
            return _script_by_shebang(facts)  # awk may run a script
        name = WINE if started_as.lower().endswith(b".exe") else _interpreter_of(started_as)
    if name in INTERPRETERS:
        return operands_of(name, facts.argv, _interpreter_of)
    return _script_by_shebang(facts)


def without_build(name: bytes) -> bytes:
    """Return an interpreter's file name without its version and build: `python` for `python3.14t`."""
    variant = _VARIANT.fullmatch(name)
    return variant["name"] if variant else name


def is_interpreter(file_name: bytes) -> bool:
    """Whether a file is any build of an interpreter whose scripts `scripts_of` finds."""
    return _interpreter_of(file_name) in INTERPRETERS


def _interpreter_of(file_name: bytes) -> bytes:
    name = interpreter(file_name)
    plain = name if name in INTERPRETERS else without_build(name)
    plain = _DIALECTS.get(plain, plain)
    return plain if plain in INTERPRETERS else name


def _script_by_shebang(facts: ProcessFacts) -> list[Operand]:
    """For `#!`, the kernel names the process after the script, and puts at most one option before that."""
    for index, argument in enumerate(facts.argv[:3]):
        if basename(argument)[:COMM_BYTES] == facts.comm:
            return [Operand(argument, facts.argv[index + 1 :])] if index else []
    return []
