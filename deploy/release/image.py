"""Read the files of the image, and of the static agent in it."""

import json
import shutil
import tarfile
import zipfile
from importlib.metadata import PathDistribution
from pathlib import Path
from typing import Any

AGENT = "opt/5spot/bin/5spot-agent"
PACKAGES = "opt/5spot/lib/python3*/site-packages"
_LINKED_INTO_AGENT = "opt/5spot/share/5spot-agent"


def unpack(archive: Path, root: Path) -> str:
    """Write the regular files of an image archive to `root`, and return its architecture, such as `amd64`."""
    with tarfile.open(archive) as image:
        (manifest,) = json.load(image.extractfile("manifest.json"))
        for name in manifest["Layers"]:
            with tarfile.open(fileobj=image.extractfile(name)) as layer:
                layer.extractall(root, [member for member in layer if member.isfile()], filter="data")
        return json.load(image.extractfile(manifest["Config"]))["architecture"]


def agent_modules(root: Path) -> set[str]:
    """Return the names of the Python modules in the static agent."""
    with zipfile.ZipFile(root / AGENT) as appended:
        return {_module(name) for name in appended.namelist()}


def standard_modules(root: Path) -> set[str]:
    """Return the names of the Python modules in the image's standard library."""
    (library,) = (found.parent for found in root.glob("usr/**/python3.*/os.py"))
    return {_module(str(path.relative_to(library))) for path in library.rglob("*.py")}


def collect_agent_metadata(root: Path, folder: Path) -> Path:
    """Copy the metadata of the agent's Debian and Python packages: syft finds none in a static file."""
    shutil.copytree(root / _LINKED_INTO_AGENT, folder)
    modules = agent_modules(root)
    for metadata in root.glob(f"{PACKAGES}/*.dist-info"):
        if any(_module(str(file)) in modules for file in PathDistribution(metadata).files):
            shutil.copytree(metadata, folder / metadata.name)
    return folder


def ssl_component(agent: Path) -> dict[str, Any]:
    """Return the CycloneDX component for the agent's module `_ssl`, whose source syft cannot see."""
    with zipfile.ZipFile(agent) as appended:
        origin = json.loads(appended.read("_ssl.json"))
    purl = f"pkg:generic/python@{origin['version']}?checksum=sha256:{origin['sha256']}#Modules/_ssl.c"
    return {
        "bom-ref": purl,
        "type": "library",
        "name": "python",
        "version": origin["version"],
        "description": f"The module _ssl of 5spot-agent: from {origin['archive']}, without Debian's patches",
        "cpe": f"cpe:2.3:a:python:python:{origin['version']}:*:*:*:*:*:*:*",
        "purl": purl,
    }


def _module(path: str) -> str:
    return path.rpartition(".")[0].removesuffix("/__init__").replace("/", ".")
