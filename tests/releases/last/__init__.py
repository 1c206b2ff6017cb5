"""The last release: its package, its CRDs, and the names that its manual shows. See README.md."""

from pathlib import Path
from typing import Any
from zipfile import ZipFile

import yaml

PACKAGE = Path(__file__).parent / "package.zip"
MANUAL = Path(__file__).parent / "manual.txt"


def unpack(folder: Path) -> Path:
    """Write `fivespot/` and `deploy/crds/` of the release into a folder, and return it for PYTHONPATH."""
    with ZipFile(PACKAGE) as archive:
        archive.extractall(folder)
    return folder


def crds_in(checkout: Path) -> list[dict[str, Any]]:
    """Return the CRDs of a checkout, or of the unpacked release."""
    loader = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
    files = sorted((checkout / "deploy/crds").glob("*.*.yaml"))
    return [yaml.load(file.read_text(encoding="utf-8"), loader) for file in files]
