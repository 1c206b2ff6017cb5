"""Manifest files -> the objects in them -> a fleet."""

import os
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import attrs

from fivespot.adapters.files.collector import without_garbage_collection
from fivespot.adapters.files.foreign import is_in_chart, is_meant_as_ours, is_object, names_our_kind
from fivespot.adapters.files.kustomization import NOT_APPLIED, Kustomization, kustomization_warnings
from fivespot.adapters.files.kustomize import KUSTOMIZATIONS
from fivespot.adapters.files.paths import Text, problem, read_files
from fivespot.adapters.files.unreadable import Unreadable
from fivespot.adapters.files.yaml import read_text
from fivespot.core.api.allowed import DEFAULT_GROUPS, AllowedGroups
from fivespot.core.library.fleet import Document, Fleet, Origin, Problem, flatten_list_items
from fivespot.core.public.remarks import Remark, info
from fivespot.core.texts.phrases import count_with_noun, join_first_names


@attrs.frozen
class Contents:
    """The documents in files and folders, the read errors, and remarks on skipped files."""

    documents: list[Document] = attrs.field(factory=list)
    problems: list[Problem] = attrs.field(factory=list)
    remarks: list[Remark] = attrs.field(factory=list)
    skipped_files: list[str] = attrs.field(factory=list)
    kustomizations: list[Kustomization] = attrs.field(factory=list)


class _Parsed(NamedTuple):
    """A document, or an item of a List, with its `place` in the document."""

    value: Any
    origin: Origin
    place: str


@without_garbage_collection()
def load(
    paths: Sequence[str | Path] | str | Path,
    *,
    allowed: AllowedGroups = DEFAULT_GROUPS,
    kustomize: bool = False,
    as_deployed: bool = True,
) -> Fleet:
    """Read machines and providers from files, folders and `-` (standard input).

    `Fleet.problems` has what cannot be read and what a cluster would refuse. `allowed` has the API groups of
    the objects that machines may embed. `read_contents` describes the other arguments.
    """
    named = [paths] if isinstance(paths, str | Path) else paths
    contents = read_contents(named, kustomize=kustomize, as_deployed=as_deployed)
    fleet = Fleet.from_documents(contents.documents, contents.problems, allowed, strict=False)
    return attrs.evolve(fleet, remarks=tuple(contents.remarks))


def read_contents(
    paths: Sequence[str | Path],
    *,
    kustomize: bool = False,
    as_deployed: bool = True,
    seen: Callable[[Text], None] | None = None,
) -> Contents:
    """Return the objects of files, folders and `-` in order, the read errors, and remarks on skipped files.

    With `kustomize`, a folder with a kustomization is built. Any other kustomization that changes our objects
    is a problem, or without `as_deployed` only a warning. `seen` is called with the text of each file, for a
    caller that needs the texts too: a pipe can be read only once.
    """
    contents = Contents()
    files = []
    for text in read_files(paths, kustomize=kustomize):
        if isinstance(text, Problem):
            contents.problems.append(text)
        elif isinstance(text, Remark):
            contents.remarks.append(text)
        else:
            _add_text(contents, text, is_alone=len(paths) == 1 and not text.in_folder)
            files.append(text.file)
            if seen is not None:
                seen(text)
    if contents.kustomizations:
        _check_kustomizations(contents, files, as_deployed=as_deployed)
    if skipped := contents.skipped_files:
        count = count_with_noun(len(skipped), "file that is no manifest", "files that are no manifests")
        contents.remarks.append(info("FilesSkipped", "", f"skipped {count}: {join_first_names(skipped)}"))
    return contents


def _check_kustomizations(contents: Contents, files: Sequence[str], *, as_deployed: bool) -> None:
    # A patch in a file of its own looks like an incomplete manifest.
    real_paths = {str(path) for each in contents.kustomizations for path in each.patch_files()}
    patches = {file for file in files if os.path.realpath(file) in real_paths}
    contents.skipped_files.extend(sorted(patches.difference(contents.skipped_files)))
    contents.documents[:] = (each for each in contents.documents if each.origin.file not in patches)
    contents.problems[:] = (each for each in contents.problems if each.file not in patches)
    for each in kustomization_warnings(contents.kustomizations, contents.documents, files):
        if as_deployed and each.code == NOT_APPLIED:
            contents.problems.append(problem(each.file, 0, None, each.words, each.field))
        else:
            contents.remarks.append(each)


def _add_text(contents: Contents, text: Text, *, is_alone: bool) -> None:
    """Add the objects and problems of one text to `contents`, or record that the file is skipped.

    An empty file that is the only input (`is_alone`) is not recorded as skipped, so that the command reports
    it as an error.
    """
    parts = [text.fault] if text.fault else list(_parse_objects(text))
    values = [part.value for part in parts if not isinstance(part, Problem)]
    if not any(map(is_meant_as_ours, values)):
        if Path(text.file).name in KUSTOMIZATIONS:
            contents.kustomizations.extend(
                Kustomization(text.file, it) for it in values if isinstance(it, dict)
            )
            faults = (part.remedy for part in parts if isinstance(part, Problem))
            contents.kustomizations.extend(Kustomization(text.file, {}, fault) for fault in faults)
            return
        has_unreadable_part = len(values) < len(parts)
        is_foreign = text.in_folder and _is_foreign(text, values, broken=has_unreadable_part)
        is_empty = not parts
        if is_foreign or (is_empty and not is_alone):
            contents.skipped_files.append(text.file)
            return
    _add_parts(contents, parts)


def _add_parts(contents: Contents, parts: Sequence[_Parsed | Problem]) -> None:
    for part in parts:
        if isinstance(part, Problem):
            contents.problems.append(part)
            continue
        document = part.origin.document(part.value, part.place)
        if isinstance(document, Problem):
            contents.problems.append(document)
        else:
            contents.documents.append(document)


def _is_foreign(text: Text, values: list[Any], *, broken: bool) -> bool:
    """Return whether a file without a readable 5-Spot object is another tool's file, and not a manifest.

    `broken` says that some of its documents could not be parsed.
    """
    chart = is_in_chart(text.file)
    if broken:
        # Latin-1 decodes any bytes, which is enough to search for the name of a kind.
        return not names_our_kind(text.content.decode("latin-1"), chart=chart)
    # Outside a Helm chart, a file that has only Kubernetes objects is a manifest, even if none is ours.
    return chart or not all(map(is_object, values))


def _parse_objects(text: Text) -> Iterator[_Parsed | Problem]:
    for document in read_text(text.content):
        if isinstance(document, Unreadable):
            yield problem(text.file, document.line, document.value, document.remedy, document.field)
            continue
        value, source = document
        origin = Origin(file=text.file, line_of=source.line_of)
        yield from (_Parsed(item, origin, place) for item, place in flatten_list_items(value))
