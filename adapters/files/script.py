"""Read the script of a simulation from a file of YAML or JSON."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from fivespot.adapters.files.paths import problem, read_file
from fivespot.adapters.files.unreadable import Unreadable
from fivespot.adapters.files.yaml import read_text
from fivespot.core.errors import FivespotError, InvalidSpec
from fivespot.core.tools.fleet import Problem


@contextmanager
def open_script(path: str) -> Iterator[Any]:
    """Yield the parsed YAML or JSON of a simulation's script, which is a list of events.

    If the block refuses a field of `script`, add file and line to the error.

    Raises:
        FivespotError: the file cannot be read, or the script is refused.
    """
    text = read_file(path)
    if isinstance(text, Problem):
        raise FivespotError(str(text))
    if text.fault:
        raise FivespotError(str(text.fault))

    def refused(line: int, error: InvalidSpec) -> FivespotError:
        return FivespotError(str(problem(text.file, line, error.value, error.remedy, error.field)))

    script = None
    source = None
    for document in read_text(text.content):
        if isinstance(document, Unreadable):
            raise refused(document.line, document)
        if source is not None:
            _, second_source = document
            remedy = "a script is one list of events; remove the line ---"
            raise refused(second_source.line, InvalidSpec("", None, remedy))
        script, source = document
    if source is None:
        raise refused(1, InvalidSpec("", None, "the script is empty; write a list of events"))
    try:
        yield script
    except InvalidSpec as error:
        if not error.field.startswith("script"):
            raise
        raise refused(source.line_of(error.field.removeprefix("script")), error) from error
