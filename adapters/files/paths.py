"""Files, folders and standard input -> texts.

As in `kubectl apply --recursive`, a folder's files count by their ending; links to folders are not followed.
"""

import os
import stat
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, Final

import attrs

from fivespot.adapters.files.encoding import as_utf8
from fivespot.adapters.files.kustomize import KUSTOMIZATIONS, build, kustomized_folder
from fivespot.adapters.files.unread import ENDINGS, why_unread
from fivespot.adapters.node.files import file_mode, is_missing
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.fleet import Problem
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.encodings import is_marked_utf16

MAX_BYTES: Final = 256 * 2**20
"""A larger file is refused. `kubectl get -o json` prints about 160 MB for 10,000 machines."""
_EXAMPLES: Final = ("deploy/examples", "deploy/quickstart.yaml")
"""The manual names these paths, which only a clone has."""


@attrs.frozen
class Text:
    """What a file holds, and its name as messages show it.

    Attributes:
        in_folder: the user named its folder, not the file. So it may be another tool's file.
        fault: why the file is refused. Without a fault, `content` is UTF-8.
    """

    file: str
    content: bytes
    in_folder: bool = False
    fault: Problem | None = None


def problem(file: str, line: int, value: Any, remedy: str, field: str = "") -> Problem:
    """Return why a file, or an object in it, cannot be read; line 0 means the whole file."""
    return Problem(file=file, line=line, object="", field=field, value=value, remedy=remedy)


def read_files(paths: Sequence[str | Path], *, kustomize: bool = False) -> Iterator[Text | Problem | Remark]:
    """Return the texts of `paths` in order, each file once; `-` is standard input.

    With `kustomize`, a folder with a kustomization gives one text: what kustomize builds. A path that cannot
    be read gives a Problem. At the end comes a warning for each skipped file or subfolder that seems to
    contain manifests.
    """
    visited: set[str] = set()
    maybe_unread: list[Path] = []
    for argument in dict.fromkeys(os.fspath(path) for path in paths):
        folder = kustomized_folder(argument) if kustomize else None
        if folder is not None:
            yield _kustomized_text(folder)
            continue
        in_folder = os.path.isdir(argument)
        files = _manifests_below(argument, visited, maybe_unread) if in_folder else [argument]
        for file in files:
            if isinstance(file, Problem):
                yield file
                continue
            real_path = file if file == "-" else os.path.realpath(file)
            if real_path not in visited:
                visited.add(real_path)
                text = read_file(file)
                yield attrs.evolve(text, in_folder=in_folder) if isinstance(text, Text) else text
    # Report skipped entries last, because a later argument or a symbolic link may still lead to them.
    for path in dict.fromkeys(maybe_unread):
        if reason := why_unread(path, visited):
            name = _printable_path(str(path))
            remedy = "to read it, give it as a path of its own"
            yield warning("NotRead", name, f"{name} is not read, because {reason}", remedy)


def _kustomized_text(folder: Path) -> Text | Problem:
    name = f"<kustomize {_printable_path(str(folder))}>"
    try:
        return _decoded(name, build(folder, MAX_BYTES + 1))
    except InvalidSpec as error:
        return problem(name, 0, None, error.remedy)
    except OSError as error:
        return _read_problem(name, error)


def _manifests_below(folder: str, visited: set[str], maybe_unread: list[Path]) -> Iterator[str | Problem]:
    """Yield the path of each manifest below a folder, and a Problem for an unreadable or empty folder.

    Add each folder's real path to `visited`, and each other file and each subfolder to `maybe_unread`.
    """
    errors: list[OSError] = []
    empty = True
    for parent, folders, names in os.walk(folder, onerror=errors.append):
        visited.add(os.path.realpath(parent))
        maybe_unread += (Path(parent, name) for name in sorted(folders))
        folders[:] = sorted(name for name in folders if not name.startswith("."))
        for name in sorted(names):
            path = os.path.join(parent, name)  # noqa: PTH118 - a name that was given as `./x` stays so
            # Opening a named pipe blocks until another process writes to it.
            if (name.endswith(ENDINGS) or name in KUSTOMIZATIONS) and not _is_pipe(path):
                empty = False
                yield path
            else:
                maybe_unread.append(Path(path))
    for error in errors:
        yield _read_problem(os.fspath(error.filename), error)
    if empty and not errors:
        yield problem(
            _printable_path(folder),
            0,
            None,
            f"the folder holds no manifests; those end in {', '.join(ENDINGS)}",
        )


def read_file(path: str) -> Text | Problem:
    """Return the text of one file; `-` is standard input."""
    name = "<stdin>" if path == "-" else _printable_path(path)
    try:
        if path != "-":
            with Path(path).open("rb") as file:
                data = file.read(MAX_BYTES + 1)
        elif sys.stdin is None:
            return problem(name, 0, None, "there is no standard input here; name a file")
        else:
            data = sys.stdin.buffer.read(MAX_BYTES + 1)
    except (OSError, ValueError) as error:
        return _read_problem(path, error)
    return _decoded(name, data)


def _decoded(name: str, data: bytes) -> Text:
    encoding = "utf-16" if is_marked_utf16(data) else "utf-8"
    if len(data) > MAX_BYTES:
        fault = problem(name, 0, None, f"it holds more than {MAX_BYTES // 2**20} MiB; split it")
    else:
        try:
            return Text(name, as_utf8(data, encoding))
        except UnicodeDecodeError as error:
            line = error.object.count(b"\n", 0, error.start) + 1
            wrong = error.object[error.start : error.end].hex(" ")
            fault = problem(name, line, f"byte {wrong}", f"it is not {encoding} text; save it as UTF-8")
    return Text(name, data, fault=fault)


def _printable_path(path: str) -> str:
    """Return the path as it can be printed, whatever bytes it has."""
    return os.fsencode(path).decode("utf-8", "backslashreplace")


def _is_pipe(path: str) -> bool:
    try:
        return stat.S_ISFIFO(file_mode(path))
    except OSError:
        return False  # the attempt to read it reports the cause


def _is_example_outside_clone(path: str) -> bool:
    return any(Path(path).is_relative_to(each) and is_missing(each) for each in _EXAMPLES)


def _read_problem(path: str, error: OSError | ValueError) -> Problem:
    match error:
        case FileNotFoundError() if _is_example_outside_clone(path):
            remedy = (
                "there is no such file or folder; this example is in 5-Spot's repository: "
                "change to the top folder of a clone, or give the path of your own manifests"
            )
        case FileNotFoundError():
            remedy = "there is no such file or folder; check the path"
        case PermissionError():
            remedy = "it may not be read; check its permissions"
        case OSError(strerror=str() as reason):
            remedy = f"it cannot be read: {reason[:1].lower()}{reason[1:]}"
        case _:
            remedy = f"it cannot be read: {error}"
    return problem(_printable_path(path), 0, None, remedy)
