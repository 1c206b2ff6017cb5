"""Find out whether the files of a folder are still what its kustomizations deploy.

Only kustomize can apply a kustomization (`kustomize.py`). One that lists files, or edits other kinds, changes
nothing for us. If in doubt, an edit counts as a change of our objects.
"""

import os
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Final

import attrs

from fivespot.adapters.files.foreign import is_meant_as_ours, names_our_kind
from fivespot.adapters.files.paths import Text, read_file, read_files
from fivespot.adapters.files.unreadable import Unreadable
from fivespot.adapters.files.yaml import read_text
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.fleet import Document
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names

NOT_APPLIED: Final = "KustomizationNotApplied"
_LISTS: Final = ("resources", "bases", "components")
_PATCHES: Final = ("patches", "patchesStrategicMerge", "patchesJson6902", "replacements")
_EDITS_OF_ALL: Final = (
    "namespace", "namePrefix", "nameSuffix", "labels", "commonLabels", "commonAnnotations", "transformers",
)  # fmt: skip
_SOURCES: Final = ("generators", "helmCharts")
_PLAIN_NAME: Final = re.compile("[A-Za-z0-9]+")
"""In a patch's target, any other kind is a regular expression."""
_REPLACES_IN_ALL: Final[Mapping[str, Any]] = {"targets": [{"select": {}}]}
"""A replacement that cannot be read counts as this one."""
_REMOTE: Final = re.compile(r"\w+://|git@|[\w-]+(?:\.[\w-]+)+/")
_REMEDY: Final = "use -k, or kustomize=True, with the folder of the kustomization that you deploy"


@attrs.frozen
class Kustomization:
    """The name of a kustomization's file, and its content. `fault` says why that cannot be read."""

    file: str
    body: Mapping[str, Any]
    fault: str = ""

    @property
    def folder(self) -> Path:
        """The real path of its folder."""
        return self._path(".")

    def entries(self, *keys: str) -> list[Any]:
        """Return the entries of the lists with these keys."""
        return [each for key in keys for each in _list_at(self.body, key)]

    def resources(self, keys: Sequence[str] = _LISTS) -> list[Path]:
        """Return the real path of each file and folder that it lists."""
        return [self._path(each) for each in self.entries(*keys) if isinstance(each, str)]

    def patch_files(self) -> list[Path]:
        """Return the real path of each patch that has a file of its own."""
        return [path for each in self.entries(*_PATCHES) if (path := self.file_of(each))]

    def file_of(self, patch: object) -> Path | None:
        """Return the real path of a patch's file; None for an inline patch."""
        name = _field(patch, "path") if isinstance(patch, Mapping) else patch
        return self._path(name) if isinstance(name, str) and os.path.isfile(self._path(name)) else None

    def _path(self, name: str) -> Path:
        return Path(os.path.realpath(Path(self.file).parent / name.replace("\0", "")))


def kustomization_warnings(
    kustomizations: Sequence[Kustomization], documents: Sequence[Document], files: Collection[str]
) -> Iterator[Remark]:
    """Yield a warning wherever a cluster may get other objects than `documents`, which are in `files`.

    With the code `NOT_APPLIED`, it evidently does.
    """
    real_paths = {file: Path(os.path.realpath(file)) for file in files}
    by_folder = {each.folder: each for each in kustomizations}
    was_read = {*real_paths.values(), *by_folder}
    ours: dict[Path, list[Document]] = {}
    for document in documents:
        if is_meant_as_ours(document.body):
            ours.setdefault(real_paths[document.origin.file], []).append(document)
    listed = {path for each in kustomizations for path in each.resources()}
    for each in kustomizations:
        reached = [document for path in _below(each, by_folder) for document in ours.get(path, ())]
        components = each.resources(["components"])
        editors = [each, *(by_folder[path] for path in components if path in by_folder)]
        edited_by = next((key for it in editors for key in _editing_keys(it, reached)), "")
        unread = [path for path in each.resources() if path not in was_read]
        has_unread_component = any(path in unread for path in components)
        in_folder = [path for path in ours if path.is_relative_to(each.folder)]
        code = NOT_APPLIED
        if edited_by:
            text = "it changes objects of 5-Spot, so the files are not what a cluster gets"
        elif each.fault and in_folder:
            text = f"it cannot be read, and may change objects of 5-Spot: {each.fault}"
        elif any(map(_may_hold_ours, unread)) or (reached and has_unread_component):
            text = "it lists files that were not read, and that add or change objects of 5-Spot"
        elif each.entries(*_SOURCES) or any(_REMOTE.match(str(it)) for it in each.entries(*_LISTS)):
            code = "ResourcesNotRead"
            text = "it has remote or generated resources, which were not read"
        elif reached and (unlisted := [path.name for path in in_folder if path not in listed]):
            code = "FilesNotListed"
            text = f"it does not list {join_first_names(unlisted)}, but 5-Spot has read them"
        else:
            continue
        yield attrs.evolve(warning.on_field(code, edited_by, None, text, _REMEDY), file=each.file)


def _may_hold_ours(path: Path) -> bool:
    texts = (each.content.decode(errors="replace") for each in read_files([path]) if isinstance(each, Text))
    return any(names_our_kind(text, chart=True) or "../" in text for text in texts)


def _below(root: Kustomization, by_folder: Mapping[Path, Kustomization]) -> set[Path]:
    found = set[Path]()
    pending = root.resources()
    while pending:
        if (path := pending.pop()) not in found:
            found.add(path)
            pending += by_folder[path].resources() if path in by_folder else ()
    return found


def _editing_keys(kustomization: Kustomization, reached: Sequence[Document]) -> Iterator[str]:
    for key in _PATCHES:
        patches = _replacements(kustomization) if key == "replacements" else kustomization.entries(key)
        for patch in patches:
            if _is_about_our_kind(kustomization, patch) or (reached and _may_select_any_kind(patch)):
                yield key
    for key in _EDITS_OF_ALL:
        value = _field(kustomization.body, key)
        changed = (it for it in reached if key != "namespace" or value_at(it.body, "metadata", key) != value)
        if value and any(changed):
            yield key


def _replacements(kustomization: Kustomization) -> Iterator[object]:
    """Yield the inline replacements, and those of the files. A file has one, or a list."""
    for entry in kustomization.entries("replacements"):
        if (path := kustomization.file_of(entry)) is None:
            yield entry
            continue
        text = read_file(str(path))
        if not isinstance(text, Text) or text.fault:
            yield _REPLACES_IN_ALL
            continue
        for document in read_text(text.content):
            value = _REPLACES_IN_ALL if isinstance(document, Unreadable) else document[0]
            yield from value if isinstance(value, list) else [value]


def _is_about_our_kind(kustomization: Kustomization, patch: object) -> bool:
    # A target decides alone: a patch of a ClusterRole or a CRD may name our kinds, too.
    if isinstance(kind := _field(patch, "target", "kind"), str):
        return names_our_kind(kind) or "5spot" in str(_field(patch, "target", "group"))
    if (targets := _field(patch, "targets")) is not None:  # a replacement only reads its source
        return names_our_kind(str(targets))
    path = kustomization.file_of(patch)
    text = read_file(str(path)) if path else None
    inline = _field(patch, "patch") or patch
    content = text.content.decode(errors="replace") if isinstance(text, Text) else str(inline)
    return any(names_our_kind(kind) for kind in re.findall(r"""(?:kind|apiVersion)["']?:\s*(\S+)""", content))


def _may_select_any_kind(patch: object) -> bool:
    selectors = [_field(patch, "target"), *(_field(it, "select") for it in _list_at(patch, "targets"))]
    kinds = (_field(it, "kind") for it in selectors if it is not None)  # `{}` selects all objects
    return any(not _PLAIN_NAME.fullmatch(str(kind or "")) for kind in kinds)


def _field(value: Any, *keys: str) -> Any:
    """Return a nested value, or None. kustomize reads keys in any case; of two, it takes the lower case."""
    for key in keys:
        names = value if isinstance(value, Mapping) else ()
        spellings = [name for name in names if name.lower() == key.lower()]
        value = value[max(spellings)] if spellings else None
    return value


def _list_at(value: Any, key: str) -> list[Any]:
    found = _field(value, key)
    return found if isinstance(found, list) else []
