"""The fields and keys that each release added, and the code of the last release: see README.md."""

import re
import runpy
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

from tests.releases.surface import fields

FOLDER = Path(__file__).parent
CONTROLLERS = FOLDER / "controllers.zip"


def crds_in(checkout: Path) -> list[dict[str, Any]]:
    loader = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
    files = sorted((checkout / "deploy/crds").glob("*.*.yaml"))
    return [yaml.load(file.read_text(encoding="utf-8"), loader) for file in files]


def _fields_in(checkout: Path) -> Iterator[str]:
    """Yield `Kind`, `Kind spec.field` and `Kind spec.field: value of an enum`."""
    for crd in crds_in(checkout):
        for version in crd["spec"]["versions"]:
            for line in fields(crd["spec"]["names"]["kind"], version["schema"]["openAPIV3Schema"]):
                path, aspect, value = line.split(" ", 2)
                if aspect in ("type", "enum"):
                    yield path.replace(".", " ", 1) + (f": {value}" if aspect == "enum" else "")


def _keys_in(checkout: Path) -> Iterator[str]:
    """Yield the labels, annotations, taints and finalizers of any domain, but no API versions."""
    for value in runpy.run_path(str(checkout / "core/names.py")).values():
        for text in value if isinstance(value, tuple | frozenset | dict) else (value,):
            if isinstance(text, str) and re.fullmatch(r"[\w.-]+/(?!v\d)[\w.-]+", text):
                yield text


def recorded(release: str) -> set[str]:
    """Return the fields and keys of a release."""
    return set((FOLDER / f"{release}.txt").read_text(encoding="utf-8").splitlines())


def names_in(checkout: Path) -> set[str]:
    """Return the fields and keys of a checkout."""
    return {*_fields_in(checkout), *_keys_in(checkout)}


def added(names: set[str], before: set[str]) -> set[str]:
    """Return the new names, without the fields and values below a new field."""
    new = names - before
    below = tuple(f"{name}{step}" for name in new if "/" not in name for step in " .[:")
    return {name for name in new if not name.startswith(below)}
