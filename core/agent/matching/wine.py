"""The paths of a Windows program under Wine.

Its command line has a Unix, a Windows or a relative path, by the kind of start. The drives are defined in the
owner's home, which the agent may not read. But the process's memory map names the program's real file.
"""

import re
from typing import Final

import attrs

from fivespot.core.agent.config.patterns import Pattern
from fivespot.core.agent.matching.command_line import fold_case
from fivespot.core.agent.matching.programs import basename, undeleted, without_extension

_DRIVE: Final = re.compile(rb"[A-Za-z]:")
_UNIX_ROOT: Final = re.compile(rb"^(?:/[/?]\?/unix|(?:/[/?]\?/)?z:)(?=/)", re.IGNORECASE)
"""Wine's names for `/`: by default the drive Z:, and else a path of a device."""
_DRIVE_C: Final = b"/drive_c/"


def as_windows_pattern(pattern: Pattern) -> Pattern:
    """Return a pattern with a backslash as a path, which is searched in the command line."""
    return attrs.evolve(pattern, in_command_line=True) if "\\" in pattern.text else pattern


def fold_windows(text: bytes) -> bytes:
    """Return a text without the differences that Windows ignores: case, and the kind of slash."""
    return fold_case(text).replace(b"\\", b"/")


def unix_path(path: bytes) -> bytes | None:
    """Return a path as Linux writes it; None if it is on a drive whose place is unknown."""
    path = _UNIX_ROOT.sub(b"", path.replace(b"\\", b"/"))
    return None if _DRIVE.match(path) else path


def windows_path(path: bytes) -> bytes:
    """Return an absolute path of Linux on one of Wine's default drives."""
    _prefix, drive_c, rest = path.partition(_DRIVE_C)
    return b"C:/" + rest if drive_c else b"Z:" + path


def mapped_program(memory_map: bytes, started_as: bytes) -> bytes | None:
    """Return the program's file from the text of /proc/PID/maps; None until Wine has loaded it."""
    wanted = without_extension(fold_case(basename(started_as)))
    files = [undeleted(path) for path in dict.fromkeys(re.findall(rb"/.*", memory_map))]
    named = [path for path in files if without_extension(fold_case(basename(path))) == wanted]
    # The start may have used a link, or a short name such as MOON~UYT.EXE.
    programs = named or [path for path in files if path.lower().endswith(b".exe")]
    return programs[0] if programs else None
