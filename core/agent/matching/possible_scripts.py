"""The arguments that may be the script of an unknown interpreter. They cause near misses, never a match."""

from typing import Final

from fivespot.core.agent.matching.form import executable_of
from fivespot.core.agent.matching.process import ProcessFacts
from fivespot.core.agent.matching.programs import basename, word_set

_EDITORS: Final = word_set(
    "gvim vimx micro hx helix kak joe jed mcedit mousepad pluma xed featherpad geany sublime_text zed "
    "zed-editor cursor emacs-pgtk batcat meld kdiff3 rstudio positron spyder idle idle3 thonny"
)
"""Editors and viewers beyond those of `only_mentions`. A new name there would end matches of `argv:`."""
_DOCUMENTS: Final = word_set(
    "txt md log out rout csv tsv json yaml yml toml xml html conf cfg ini pid sock service desktop "
    "pdf tex odt ods odp doc docx xls xlsx pptx png jpg jpeg gif svg tif tiff mp3 mp4 mkv zip gz"
)
"""The endings of files that no interpreter runs. They keep out the viewers that no list names."""


def possible_script_names(facts: ProcessFacts) -> set[bytes]:
    """Return the name of each file in the arguments, with and without its ending.

    An argument, or the value of an option, counts as a file if it has a slash or an ending.
    """
    if not _EDITORS.isdisjoint((facts.comm, basename(executable_of(facts)))):
        return set()
    names = set()
    for argument in facts.argv[1:]:
        path = argument.partition(b"=")[2] if argument.startswith(b"-") else argument
        name = basename(path)
        stem, _, ending = name.rpartition(b".")
        if stem and ending.lower() not in _DOCUMENTS:
            names |= {name, stem}
        elif not stem and b"/" in path:
            names.add(name)
    return names
