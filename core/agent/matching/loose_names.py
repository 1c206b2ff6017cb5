"""Compare a file name with an entry as people write it: `Nuke` means `Nuke15.1`, and `Maya` means `maya.bin`.

The name may differ in case, and add a version or short endings. A long word makes it another program, often
one that always runs: `ssh-agent`, `node_exporter`. So do letters that nothing sets off: `sshd`, `mariadbd`.
"""

import re
from collections.abc import Iterable
from typing import Final

from fivespot.core.agent.config.patterns import Pattern
from fivespot.core.agent.matching.command_line import fold_case
from fivespot.core.agent.matching.programs import without_extension
from fivespot.core.agent.matching.variants import is_interpreter

_BETWEEN_PARTS: Final = re.compile(rb"[-_.]|(?<=[A-Za-z\x80-\xff])(?=[0-9])|(?<=[a-z])(?=[A-Z])")
_SHORT_PART: Final = re.compile(rb"[A-Za-z]{1,4}|[0-9]+")
_DOTTED_VERSION: Final = re.compile(rb"[-_.]?v?[0-9]+\.[0-9]")
"""Any text may follow it, because downloads name their build there: `krita-5.2.6-x86_64.appimage`."""
_BEGINNING_BYTES: Final = 2
"""Each name has as many. They tell most processes from all entries in one look-up."""


class LooseNames:
    """The entries of a list that are names. Single letters are left out: `R` is not `r`."""

    def __init__(self, patterns: Iterable[Pattern]) -> None:
        self._text_by_name: dict[bytes, str] = {}
        self._text_by_stem: dict[bytes, str] = {}
        for pattern in patterns:
            if pattern.in_command_line or len(pattern.text) == 1:
                continue
            name = fold_case(pattern.text.encode())
            self._text_by_name.setdefault(name, pattern.text)
            # An interpreter gets no ending: `python` would match the services and applets in `python3`.
            if not pattern.exact and not is_interpreter(name):
                self._text_by_stem.setdefault(name, pattern.text)
        self._beginnings = {name[:_BEGINNING_BYTES] for name in self._text_by_name}

    def text_for(self, file_name: bytes) -> str | None:
        """Return the text of the entry that means this file name; None without one."""
        folded = fold_case(file_name)
        if folded[:_BEGINNING_BYTES] not in self._beginnings:
            return None
        if text := self._text_by_name.get(folded) or self._text_by_name.get(without_extension(folded)):
            return text
        for gap in _BETWEEN_PARTS.finditer(file_name):
            text = self._text_by_stem.get(fold_case(file_name[: gap.start()]))
            if text and (_DOTTED_VERSION.match(file_name, gap.start()) or _is_short(file_name[gap.end() :])):
                return text
        return None


def _is_short(endings: bytes) -> bool:
    return all(map(_SHORT_PART.fullmatch, _BETWEEN_PARTS.split(endings)))
