"""Find the shell commands in a message, so that the user can copy them as they are printed."""

import re
from typing import Final

COMMAND: Final = re.compile(
    r"(?:^ *|(?<=`)|(?<=[:;] )|(?<=  )|(?<=\brun ))"
    r"(?P<command>(?:sudo|kubectl|5spot|5spot-agent|systemctl|clusterctl|helm|cat|pipx|uv"
    r"|(?:'[^']*'|\S+) -m pip) "
    r"""(?:'[^']*'|"[^"]*"|(?!\. | \(|, )[^`;])+)"""
)
"""A command that the user may copy. It ends with its line, its clause or its backticks."""


def with_ending(text: str, ending: str) -> str:
    """Return `text + ending`. If `text` ends with a command, a leading full stop of `ending` becomes ` ;`.

    A shell would take the full stop as part of the last argument, and kubectl may even accept that. The
    blank keeps the semicolon out of a copy of that argument.
    """
    if ending.startswith(".") and any(found.end() == len(text) for found in COMMAND.finditer(text)):
        return f"{text} ;{ending[1:]}"
    return text + ending
