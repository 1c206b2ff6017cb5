"""Find out whether the files of a folder are still what its kustomizations deploy.

Only kustomize can apply a kustomization (`kustomize.py`). One that lists files, or edits other kinds, changes
nothing for us. If in doubt, an edit counts as one of our objects.
"""

import os
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Final

import attrs

from fivespot.adapters.files.foreign import is_meant_as_ours, names_our_kind
from fivespot.adapters.files.paths import Text, read_file
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.fleet import Document
from fivespot.core.public.remarks import Remark, warning

CHANGES_OBJECTS: Final = "KustomizationNotApplied"
_LISTS: Final = ("resources", "bases", "components")
_PATCHES: Final = ("patches", "patchesStrategicMerge", "patchesJson6902", "replacements")
_EDITS_OF_ALL: Final = (
    "namespace", "namePrefix", "nameSuffix", "labels", "commonLabels", "commonAnnotations", "transformers",
    "components",
)  # fmt: skip
_SOURCES: Final = ("generators", "helmCharts")
_PLAIN_NAME: Final = re.compile("[A-Za-z0-9]+")
"""In a patch's target, any other kind is a regular expression."""
_REMEDY: Final = "use -k, or kustomize=True, with the folder of the kustomization that you deploy"


@attrs.frozen
class Kustomization:
    """The name of a kustomization's file, and its content."""

    file: str
    body: Mapping[str, Any]

    @property
    def folder(self) -> Path:
        """The real path of its folder."""
        return self._path(".")

    def entries(self, *keys: str) -> list[Any]:
        """Return the entries of the lists with these keys."""
        return [each for key in keys if isinstance(found := self.body.get(key), list) for each in found]

    def resources(self) -> list[Path]:
        """Return the real path of each file and folder that it lists."""
        return [self._path(each) for each in self.entries(*_LISTS) if isinstance(each, str)]

    def patch_files(self) -> list[Path]:
        """Return the real path of each patch that has a file of its own."""
        return [path for each in self.entries(*_PATCHES) if (path := self.file_of(each))]

    def file_of(self, patch: object) -> Path | None:
        """Return the real path of a patch's file; None for an inline patch."""
        name = patch.get("path") if isinstance(patch, Mapping) else patch
        return self._path(name) if isinstance(name, str) and os.path.isfile(self._path(name)) else None

    def _path(self, name: str) -> Path:
        return Path(os.path.realpath(Path(self.file).parent / name.replace("\0", "")))


def kustomization_warnings(
    kustomizations: Sequence[Kustomization], documents: Sequence[Document], files: Collection[str]
) -> Iterator[Remark]:
    """Yield a warning for each kustomization that changes our objects, or may add some that were not read.

    `files` are all files that were read.
    """
    real_paths = {file: Path(os.path.realpath(file)) for file in files}
    by_folder = {each.folder: each for each in kustomizations}
    was_read = {*real_paths.values(), *by_folder}
    ours: dict[Path, list[Document]] = {}
    for document in documents:
        if is_meant_as_ours(document.body):
            ours.setdefault(real_paths[document.origin.file], []).append(document)
    for each in kustomizations:
        reached = [document for path in _below(each, by_folder) for document in ours.get(path, ())]
        if key := next(_editing_keys(each, reached), None):
            text = "it changes objects of 5-Spot, so the files are not what a cluster gets"
            yield attrs.evolve(warning.on_field(CHANGES_OBJECTS, key, None, text, _REMEDY), file=each.file)
        elif not was_read.issuperset(each.resources()) or each.entries(*_SOURCES):
            text = f"{each.file} has resources that were not read, so a cluster may get other objects"
            yield warning("ResourcesNotRead", each.file, text, _REMEDY)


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
        for patch in kustomization.entries(key):
            if _is_about_our_kind(kustomization, patch) or (reached and _may_select_any_kind(patch)):
                yield key
    for key in _EDITS_OF_ALL:
        value = kustomization.body.get(key)
        changed = (it for it in reached if key != "namespace" or value_at(it.body, "metadata", key) != value)
        if value and any(changed):
            yield key


def _is_about_our_kind(kustomization: Kustomization, patch: object) -> bool:
    # A target decides alone: a patch of a ClusterRole or a CRD may name our kinds, too.
    if isinstance(kind := value_at(patch, "target", "kind"), str):
        return names_our_kind(kind) or "5spot" in str(value_at(patch, "target", "group"))
    path = kustomization.file_of(patch)
    text = read_file(str(path)) if path else None
    inline = value_at(patch, "patch") or patch
    content = text.content.decode(errors="replace") if isinstance(text, Text) else str(inline)
    return any(names_our_kind(kind) for kind in re.findall(r"""(?:kind|apiVersion)["']?:\s*(\S+)""", content))


def _may_select_any_kind(patch: object) -> bool:
    targets = value_at(patch, "targets")
    selectors = [value_at(it, "select") for it in targets] if isinstance(targets, list) else []
    selectors.append(value_at(patch, "target"))
    return any(it and not _PLAIN_NAME.fullmatch(str(value_at(it, "kind") or "")) for it in selectors)
