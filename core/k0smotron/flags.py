"""The folders and the runtime with which k0smotron installs k0s, and the folder that it hands to the reset.

k0smotron gives `args` to a shell for the installation. For its own reset, it searches the text of the
bootstrap commands for the kubelet's folder, so the two can differ (`ssh_provisioner.go`, 1.10.9 and 2.1.0).
"""

import itertools
import posixpath
import re
import shlex
from collections.abc import Mapping
from typing import Any, Final

import attrs

KUBELET_DIR: Final = "--kubelet-root-dir"
DELETED_BY_FLAG: Final = {
    "--data-dir": "all files in that folder",
    KUBELET_DIR: "all files in that folder",
    "--cri-socket": "all pods of that runtime",
}
"""The flags of the installation that the reset needs, too, and what it deletes with each."""

_DATA_DIR: Final = "/var/lib/k0s"
_COMMAND_FIELDS: Final = (
    "preK0sCommands",
    "preStartCommands",
    "args",
    "postK0sCommands",
    "postStartCommands",
)
_FOUND_FOLDER: Final = re.compile(
    KUBELET_DIR + r"""[ =](?P<found>/[\w/-]+)(?P<rest>[^\s'";&|()<>]*)""", re.ASCII
)
_ENDS_VALUE: Final = re.compile(r"[-;&|()<>]|[0-9]$")
"""The next flag, an operator of the shell, or the number before a redirection."""


@attrs.frozen
class FoundFolder:
    """The folder that k0smotron's own reset deletes, and the whole word in which `field` has it."""

    field: str
    path: str
    written: str


def found_folder(bootstrap: Mapping[str, Any]) -> FoundFolder | None:
    """Return what k0smotron takes for the kubelet's folder; None if it resets without the flag."""
    for field in _COMMAND_FIELDS:
        texts = texts_of(bootstrap.get(field))
        for command in [" ".join(texts)] if field == "args" else texts:
            if match := _FOUND_FOLDER.search(command):
                return FoundFolder(field, match["found"], match["found"] + match["rest"])
    return None


def flags_in(command: str) -> dict[str, str]:
    """Return the values that a shell reads for the flags of `DELETED_BY_FLAG`."""
    lexer = shlex.shlex(command, posix=True, punctuation_chars=True)
    lexer.whitespace_split = True
    lexer.commenters = ""
    try:
        words = list(lexer)
    except ValueError:  # an open quote: the command fails
        return {}
    flags = {}
    for index, word in enumerate(words):
        flag, _, value = word.partition("=")
        if flag in DELETED_BY_FLAG:
            # A path that is cut at an unquoted blank would make the reset delete another folder.
            rest = itertools.takewhile(lambda each: not _ENDS_VALUE.match(each), words[index + 1 :])
            flags[flag] = " ".join(filter(None, [value, *rest]))
    return {flag: value for flag, value in flags.items() if value}


def without_defaults(flags: Mapping[str, str]) -> dict[str, str]:
    """Return the flags that a reset needs."""
    defaults = {"--data-dir": _DATA_DIR, KUBELET_DIR: f"{flags.get('--data-dir', _DATA_DIR)}/kubelet"}
    return {
        flag: value
        for flag, value in flags.items()
        if not (flag in defaults and is_same_folder(value, defaults[flag]))
    }


def is_same_folder(one: str, other: str) -> bool:
    """Whether two paths differ at most in their spelling, such as by a last slash."""
    return posixpath.normpath(one) == posixpath.normpath(other)


def texts_of(value: object) -> list[str]:
    """Return the entries of a list in an embedded spec, which no schema of ours has checked."""
    return [str(each) for each in value] if isinstance(value, list | tuple) else []
