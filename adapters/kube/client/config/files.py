"""Finds, reads and merges kubeconfig files, by the rules of k8s.io/client-go/tools/clientcmd/loader.go.

Messages do not repeat the values of fields, because they may be credentials.
"""

import json
import os
import re
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any, Final

import attrs
import yaml

from fivespot.adapters.kube.client.errors import NoCluster
from fivespot.adapters.node.files import file_stamp
from fivespot.core.texts.encodings import is_marked_utf16

_MAX_MIB: Final = 16
_TYPE_NAMES: Final = {str: "a text in quotes", bool: "true or false", list: "a list", dict: "a mapping"}
_TABS: Final = re.compile(r"(?<=:)\t+|(?<![ \t])[ \t]++(?=\r?$)|(?<!\t)\t++(?=#)", re.MULTILINE)
"""Blanks between tokens. YAML allows tabs there, but PyYAML does not."""


@attrs.frozen
class Entry:
    """A mapping in a kubeconfig. Empty fields count as missing. A field of the wrong type raises NoCluster.

    Attributes:
        file: the file that has it.
        place: its position, with a dot at the end, such as `users[0].user.`.
    """

    fields: Mapping[str, Any] = attrs.field(factory=dict, repr=False)
    file: str = ""
    place: str = ""

    def invalid_field_error(self, field: str, remedy: str) -> NoCluster:
        """Return the error for an invalid field of a kubeconfig: its file, its position and the remedy."""
        return NoCluster(f"{self.file}: {self.place}{field}: {remedy}")

    def text(self, field: str) -> str:
        """Return the value of a string field."""
        return str(self._require_type(field, self.fields.get(field), str))

    def flag(self, field: str) -> bool:
        """Return the value of a boolean field."""
        return bool(self._require_type(field, self.fields.get(field), bool))

    def texts(self, field: str) -> list[str]:
        """Return the value of a field that is a list of strings."""
        return [self._require_type(name, item, str) for name, item in self._named_items(field)]

    def part(self, field: str) -> "Entry":
        """Return the mapping in a field, as an Entry."""
        return self._nested_entry(field, self.fields.get(field))

    def parts(self, field: str) -> "list[Entry]":
        """Return the mappings in a list field, each as an Entry."""
        return [self._nested_entry(name, item) for name, item in self._named_items(field)]

    def path(self, field: str) -> Path | None:
        """Return the path in a field as an absolute path; None if the field is empty.

        A relative path starts in the kubeconfig's folder. If the kubeconfig is a symlink, that is the folder
        of the link.
        """
        name = self.text(field)
        return Path(os.path.normpath(Path(self.file).absolute().parent / name)) if name else None

    def _nested_entry(self, name: str, value: object) -> "Entry":
        return Entry(self._require_type(name, value, dict), self.file, f"{self.place}{name}.")

    def _named_items(self, field: str) -> list[tuple[str, object]]:
        items = self._require_type(field, self.fields.get(field), list)
        return [(f"{field}[{number}]", item) for number, item in enumerate(items)]

    def _require_type(self, field: str, value: object, kind: type) -> Any:
        """Return `value`, or the empty value of `kind` in place of None."""
        if value is not None and not isinstance(value, kind):
            raise self.invalid_field_error(field, f"write {_TYPE_NAMES[kind]}")
        if isinstance(value, str) and re.search("[\0\ud800-\udfff]", value):
            raise self.invalid_field_error(field, "write valid Unicode without NUL")
        return kind() if value is None else value


@attrs.define
class Files:
    """The files that one set of credentials comes from, with their states before they were read."""

    stamps: dict[Path, object] = attrs.field(factory=dict)

    def remember_state(self, path: Path) -> None:
        """Remember the present state of a file, so that `changed` notices a rewrite. It need not exist."""
        self.stamps.setdefault(path, file_stamp(path))

    def read(self, path: Path) -> bytes:
        """Return the content of a kubeconfig or credential file, and remember its state for `changed`.

        Raise OSError if it cannot be read or is too large.
        """
        self.remember_state(path)
        content = b""
        with path.open("rb") as file:
            while piece := file.read(2**17):
                content += piece
                if len(content) > _MAX_MIB * 2**20:
                    raise OSError(0, f"it is larger than {_MAX_MIB} MiB")
        return content

    def changed(self, but: Path | None = None) -> bool:
        """Return whether any file except `but` has changed, appeared or disappeared since it was read."""
        return any(file_stamp(path) != stamp for path, stamp in self.stamps.items() if path != but)


@attrs.define
class Merged:
    """Kubeconfigs as one. The first file with an entry of a name defines all of that entry.

    Attributes:
        existing_paths: the files that exist.
        current: the first `current-context` that is not empty.
    """

    files: Files = attrs.field(factory=Files)
    existing_paths: list[str] = attrs.field(factory=list)
    current: str = ""
    clusters: dict[str, Entry] = attrs.field(factory=dict)
    users: dict[str, Entry] = attrs.field(factory=dict)
    contexts: dict[str, Entry] = attrs.field(factory=dict)

    def add(self, config: Entry) -> None:
        """Add a kubeconfig with a lower precedence than the earlier ones."""
        for field, wanted in (("kind", "Config"), ("apiVersion", "v1")):
            if config.text(field) not in ("", wanted):
                raise config.invalid_field_error(field, f"in a kubeconfig, it is {wanted}")
        self.existing_paths.append(config.file)
        self.current = self.current or config.text("current-context")
        for kind, merged_entries in (
            ("cluster", self.clusters),
            ("user", self.users),
            ("context", self.contexts),
        ):
            names_in_file = set()
            for item in config.parts(f"{kind}s"):
                name = item.text("name")
                if name in names_in_file:
                    raise item.invalid_field_error(
                        "name", f"another {kind} is called {name!r}, too; rename one of them"
                    )
                names_in_file.add(name)
                merged_entries.setdefault(name, item.part(kind))


def listed_paths() -> list[str]:
    """Return the files in $KUBECONFIG, in their order and without duplicates."""
    paths = os.environ.get("KUBECONFIG", "").split(os.pathsep)
    return list(dict.fromkeys(path for path in paths if path))


def merge(paths: Iterable[str], files: Files) -> Merged:
    """Read kubeconfigs through `files`. Skip missing ones; raise NoCluster for unreadable or invalid ones."""
    merged = Merged(files)
    for path in paths:
        try:
            merged.add(parse_entry(merged.files.read(Path(path)), path))
        except FileNotFoundError:
            continue
        except OSError as error:
            message = f"{path} cannot be read: {error.strerror}; check the path and its permissions"
            raise NoCluster(message) from error
    return merged


class _Loader(yaml.SafeLoader):
    """Reads `2026-03-02` and `=` as texts, as kubectl does."""


for _tag in ("timestamp", "value"):
    _Loader.add_constructor(f"tag:yaml.org,2002:{_tag}", lambda _, node: node.value)


def parse_entry(content: bytes, file: str) -> Entry:
    """Return the mapping in a JSON or YAML text. Raise NoCluster, in words for a kubeconfig."""
    try:
        config = _first_document(content.decode("utf-16" if is_marked_utf16(content) else "utf-8-sig"))
    except UnicodeDecodeError as error:
        raise NoCluster(f"{file} is not a kubeconfig: its encoding is neither UTF-8 nor UTF-16") from error
    # For values with an unsuitable tag, PyYAML raises ValueError and others instead of YAMLError.
    except (yaml.YAMLError, ValueError, TypeError, LookupError, OverflowError, RecursionError) as error:
        mark = getattr(error, "problem_mark", None)
        place = f"{file}:{mark.line + 1}" if mark is not None else file
        raise NoCluster(f"{place}: this is not valid YAML, so the file is not a kubeconfig") from None
    if not isinstance(config, dict | None):
        message = f"{file} is not a kubeconfig; a kubeconfig is a mapping with clusters, users and contexts"
        raise NoCluster(message)
    return Entry(config or {}, file)


def _first_document(text: str) -> object:
    try:
        return json.loads(text)
    except ValueError:
        without_tabs = _TABS.sub(lambda blanks: blanks[0].replace("\t", " "), text)
        return next(yaml.load_all(without_tabs, _Loader), None)
