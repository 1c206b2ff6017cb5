"""The folders and the runtime with which k0smotron installs k0s, and the folder that it hands to the reset.

k0smotron gives `args` to a shell for the installation. For its own reset, it searches the text of the
bootstrap commands for the kubelet's folder, so the two can differ (`ssh_provisioner.go`, 1.10.9 and 2.1.0).
"""

import functools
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
OWN_FOLDERS: Final = {"--data-dir": "/data/k0s", KUBELET_DIR: "/data/kubelet"}
"""The flags that name a folder, each with an example of a folder that only k0s uses."""

_DATA_DIR: Final = "/var/lib/k0s"
_FOLDER_OF_K0S: Final = re.compile("(?<![a-z])(?:k0s|kubelet)(?![a-z])", re.IGNORECASE)
_EXPANDED_BY_SHELL: Final = re.compile("[$`*?[{]|^~")
_HOMES: Final = r"(?is).*/(?:homes?[0-9]*|users)"
_HOME: Final = re.compile(_HOMES + r"(?:/[^/]+)?|/*|/+root")
"""A home, or a folder that has homes."""
_UP_TO_USER: Final = re.compile(_HOMES + r"/[^./][^/]*")
"""The beginning of a path in a home. No user's name begins with a dot."""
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


@functools.lru_cache(maxsize=256)
def flags_in(command: str) -> frozendict[str, str]:
    """Return the values that a shell reads for the flags of `DELETED_BY_FLAG`."""
    lexer = shlex.shlex(command, posix=True, punctuation_chars=True)
    lexer.whitespace_split = True
    lexer.commenters = ""
    try:
        words = list(lexer)
    except ValueError:  # an open quote: the command fails
        return frozendict()
    flags = {}
    for index, word in enumerate(words):
        flag, _, value = word.partition("=")
        if flag in DELETED_BY_FLAG:
            # A path that is cut at an unquoted blank would make the reset delete another folder.
            rest = itertools.takewhile(lambda each: not _ENDS_VALUE.match(each), words[index + 1 :])
            flags[flag] = " ".join(filter(None, [value, *rest]))
    return frozendict({flag: value for flag, value in flags.items() if value})


def without_defaults(flags: Mapping[str, str]) -> dict[str, str]:
    """Return the flags that a reset needs."""
    defaults = {"--data-dir": _DATA_DIR, KUBELET_DIR: f"{flags.get('--data-dir', _DATA_DIR)}/kubelet"}
    return {
        flag: value
        for flag, value in flags.items()
        if not (flag in defaults and is_same_folder(value, defaults[flag]))
    }


def flags_of_k0s(flags: Mapping[str, str]) -> dict[str, str]:
    """Return the flags with which a reset is known to delete only what k0s has made.

    `--cri-socket` is never one: the owner may have pods in that runtime.
    """
    return {flag: value for flag, value in flags.items() if flag in OWN_FOLDERS and is_folder_of_k0s(value)}


def is_folder_of_k0s(path: str) -> bool:
    """Whether a path says that it belongs to k0s or its kubelet, and is no home."""
    return is_plain_folder(path) and names_k0s(path)


def names_k0s(path: str) -> bool:
    """Whether a path has `k0s` or `kubelet` as a word. A home's own name does not count."""
    return bool(_FOLDER_OF_K0S.search(_UP_TO_USER.sub("", posixpath.normpath(path)))) and not _is_home(path)


def is_plain_folder(path: str) -> bool:
    """Whether a path is absolute, means the same to the host's shell, and is no home."""
    return posixpath.isabs(path) and not is_expanded_by_shell(path) and not _is_home(path)


def _is_home(path: str) -> bool:
    return bool(_HOME.fullmatch(posixpath.normpath(path)))


def is_expanded_by_shell(value: str) -> bool:
    """Whether the host's shell changes a flag's value, so that the folder is unknown here."""
    return bool(_EXPANDED_BY_SHELL.search(value))


def is_same_folder(one: str, other: str) -> bool:
    """Whether two paths differ at most in their spelling, such as by a last slash."""
    return posixpath.normpath(one) == posixpath.normpath(other)


def texts_of(value: object) -> list[str]:
    """Return the entries of a list in an embedded spec, which no schema of ours has checked."""
    return [str(each) for each in value] if isinstance(value, list | tuple) else []
