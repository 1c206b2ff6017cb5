"""The arguments that may be the script of an unknown interpreter. They cause near misses, never a match."""

import re
from typing import Final

from fivespot.core.agent.matching.form import executable_of
from fivespot.core.agent.matching.process import ProcessFacts
from fivespot.core.agent.matching.programs import Operand, basename, is_shell, word_set
from fivespot.core.agent.matching.r_and_julia import r_or_julia_script
from fivespot.core.agent.matching.variants import scripts_of

_FILE_NAME: Final = re.compile(rb"(?P<stem>.+)\.(?P<ending>[A-Za-z][A-Za-z0-9]{0,5})")
"""The advice shows the ending. A longer one may be a secret."""
_EDITORS: Final = word_set(
    "gvim vimx micro hx helix kak joe jed mcedit mousepad pluma xed featherpad geany sublime_text zed "
    "zed-editor cursor emacs-pgtk batcat meld kdiff3 rstudio positron spyder idle idle3 thonny "
    "evince papers okular atril zathura eog loupe gwenview soffice.bin libreoffice nautilus dolphin thunar"
)
"""Editors and viewers: a file in their arguments is open, and does not run, so it is no near miss.

Do not add these names to `programs._READERS`. The agent ignores the arguments of the programs in that set, so
an owner's entry such as `argv:fit.R` would stop matching `rstudio fit.R`.
"""
_DOCUMENTS: Final = word_set(
    "txt md log out rout csv tsv json yaml yml toml xml html conf cfg ini pid sock service desktop "
    "pdf tex odt ods odp doc docx xls xlsx pptx png jpg jpeg gif svg tif tiff mp3 mp4 mkv zip gz "
    "ps rtf c cpp h o"
)
"""The endings of files that no interpreter runs. They keep out the viewers that no list names."""


def possible_scripts(facts: ProcessFacts) -> dict[bytes, bytes]:
    """Return the name of each such file, by that name with and without its ending."""
    is_editor = not _EDITORS.isdisjoint((facts.comm, basename(executable_of(facts))))
    if is_editor or any(map(_is_certain, known_scripts(facts))):
        return {}
    files: dict[bytes, bytes] = {}
    for argument in facts.argv[1:]:
        name = basename(argument.partition(b"=")[2] if argument.startswith(b"-") else argument)
        file = _FILE_NAME.fullmatch(name)
        if file and file["ending"].lower() not in _DOCUMENTS:
            files |= {name: name, file["stem"]: name}
        elif not file and b"/" in argument and not argument.startswith(b"-"):
            files[name] = name
    return files


def known_scripts(facts: ProcessFacts) -> list[Operand]:
    """Return the scripts with which patterns are compared."""
    exe = executable_of(facts)
    return list(filter(None, [*scripts_of(facts, exe), r_or_julia_script(exe, facts.argv)]))


def _is_certain(script: Operand) -> bool:
    """Another operand may be an interpreter, as Groovy's jar is, or the value of an unknown option."""
    return is_shell(script.interpreter) or script.path.endswith((b".py", b".pl", b".rb", b".R", b".jl"))
