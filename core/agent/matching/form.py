"""A form of a process: the names, paths and command lines with which patterns are compared.

This module makes the form in which the process was started. `normal_form.py` makes the others.
"""

from typing import NamedTuple

from fivespot.core.agent.matching.command_line import NO_COMMAND_LINE, CommandLine, command_line
from fivespot.core.agent.matching.guess import Guess
from fivespot.core.agent.matching.process import ProcessFacts
from fivespot.core.agent.matching.programs import (
    INTERPRETERS,
    basename,
    interpreter,
    is_shell,
    only_mentions,
    operands_of,
    started_program,
    undeleted,
)


class Form(NamedTuple):
    """One way to name a process's program. A name that is unknown is empty.

    Attributes:
        operands: the programs that the executable interprets, such as `train.py` for `python3 train.py`.
        guess: set if the program may have these paths, but that cannot be checked.
    """

    exe: bytes
    comm: bytes
    operands: list[bytes]
    line: CommandLine
    guess: Guess | None = None


def form_as_started(facts: ProcessFacts, *, with_comm: bool, with_line: bool) -> Form:
    """Return the process as Linux shows it. A list of plain names needs no command line."""
    exe = executable_of(facts)
    operands = [operand.path for operand in operands_of(interpreter(basename(exe)), facts.argv)]
    line = NO_COMMAND_LINE
    if with_line:
        line = command_line(facts.argv, (exe, *facts.links), mentions_only=mentions_only(facts, exe))
    return Form(exe, facts.comm if with_comm else b"", operands, line)


def executable_of(facts: ProcessFacts) -> bytes:
    """Return the executable's path; empty if it is unknown."""
    return undeleted(facts.exe) if facts.exe is not None else _exe_from_argv(facts.argv)


def _exe_from_argv(argv: tuple[bytes, ...]) -> bytes:
    """Return argv[0] as a stand-in for an unknown executable; empty for a title such as `nginx: worker`."""
    first = argv[0] if argv else b""
    is_title = any(byte <= ord(" ") for byte in first)
    if is_title:
        return b""
    return first.removeprefix(b"-")  # a login shell has this dash


def mentions_only(facts: ProcessFacts, exe: bytes) -> bool:
    """Whether the process only mentions the programs in its arguments, and is none of them itself.

    Examples are `sudo`, `less`, `kubectl`, `sh -c` and `busybox vi`. No pattern is searched in such
    arguments: `less /opt/app/run` does not run that program. `exe` is the path of the executable.
    """
    name = basename(exe)
    plain_name = interpreter(name)  # `python` for `python3.11`
    if plain_name not in INTERPRETERS:
        return only_mentions(name, facts.comm)
    program = started_program(plain_name, facts.argv)
    if is_shell(plain_name):
        return program.from_code  # True for `sh -c CODE`, False for `sh SCRIPT`
    if only_mentions(plain_name, facts.comm):
        return True  # `comm` may name the interpreter's script
    if plain_name == b"busybox" and program.operand is not None:
        return _applet_mentions(program.operand, program.argv)  # the applet of `busybox vi` is `vi`
    return False


def _applet_mentions(applet: bytes, argv: tuple[bytes, ...]) -> bool:
    name = basename(applet)
    return started_program(name, argv).from_code if is_shell(name) else only_mentions(name, comm=b"")
