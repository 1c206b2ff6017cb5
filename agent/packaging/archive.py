"""The agent as one archive: `launcher.sh`, followed by a zip of pure Python sources (ADR/0061)."""

import ast
import io
import os
import re
import zipfile
from collections.abc import Iterator
from importlib import metadata
from importlib.util import find_spec
from pathlib import Path
from typing import Final

from fivespot.core.errors import FivespotError

PACKAGES: Final = {
    "attrs": ("attr", "attrs"),
    "click": ("click",),
    "jeepney": ("jeepney",),
    "PyYAML": ("yaml",),
}
"""The distributions that the agent needs, and their packages. It works without psutil and pyroute2."""
_START: Final = "fivespot.agent.archive_start"
_NEVER_IMPORTED: Final = (
    "fivespot.adapters.files",
    "fivespot.cli",
    "fivespot.core.library",
    "fivespot.adapters.node.pyroute2_connector",
)
_LICENCE: Final = re.compile(r"(-info|/licenses)/(LICEN[CS]E|COPYING|NOTICE)[^/]*$")

_MAIN: Final = f"""\
import os, sys
if sys.version_info < (3, 11):
    # The launcher may find a newer Python.
    os.execv("/bin/sh", ["sh", "--"] + sys.argv)
from {_START} import start
start()
"""


def build() -> bytes:
    """Return the agent as one runnable file: a shell launcher, and a zip of its sources and dependencies.

    The same sources give the same bytes, on each system and with each Python.

    Raises:
        FivespotError: a package is not installed with its sources.
    """
    files = {"__main__.py": _MAIN.encode(), **_own_modules()}
    for packages in PACKAGES.values():
        for package in packages:
            files.update(_sources(package))
    for distribution in ("5spot", *PACKAGES):
        files.update(_licences(distribution))
    output = io.BytesIO()
    output.write(Path(__file__).with_name("launcher.sh").read_bytes())
    # Not compressed: the result would depend on the zlib of this system.
    with zipfile.ZipFile(output, "w") as archive:
        for name in sorted(files):
            entry = zipfile.ZipInfo(name)
            entry.create_system = 3  # Unix, also if the archive is built on Windows
            entry.external_attr = 0o100644 << 16  # a regular file with the mode 644
            archive.writestr(entry, files[name])
    return output.getvalue()


def _own_modules() -> dict[str, bytes]:
    """Return the sources of 5-Spot that the agent can import, by their path in the archive.

    They are found by following the imports from the archive's start module, and include each parent package.
    """
    files: dict[str, bytes] = {}
    pending = [_START]
    seen = {""}  # the parent of a top-level package, which is no module
    while pending:
        name = pending.pop()
        if name in seen or name.startswith(_NEVER_IMPORTED):
            continue
        seen.add(name)
        parent_package = name.rpartition(".")[0]
        pending.append(parent_package)
        if path := _source_of(name):
            source = path.read_bytes()
            suffix = "/__init__.py" if path.stem == "__init__" else ".py"
            files[name.replace(".", "/") + suffix] = source
            pending += (
                imported for imported in _imports(ast.parse(source)) if imported.startswith("fivespot.")
            )
    return files


def _source_of(name: str) -> Path | None:
    """Return the source file of a module; None if `name` is no module, but a function or class in one."""
    try:
        spec = find_spec(name)
    except ModuleNotFoundError:
        return None
    return Path(spec.origin) if spec and spec.origin else None


def _imports(node: ast.AST) -> Iterator[str]:
    """Yield each name that is imported below an AST node, except under `if TYPE_CHECKING`."""
    if isinstance(node, ast.Import):
        yield from (alias.name for alias in node.names)
    elif isinstance(node, ast.ImportFrom):
        yield from (f"{node.module}.{alias.name}" for alias in node.names)
    elif not (isinstance(node, ast.If) and ast.unparse(node.test) == "TYPE_CHECKING"):
        for child in ast.iter_child_nodes(node):
            yield from _imports(child)


def _sources(package: str) -> Iterator[tuple[str, bytes]]:
    """Yield the path in the archive and the content of each source file of a package, without its tests."""
    init_file = _source_of(package)
    if init_file is None or init_file.suffix != ".py" or not os.path.isfile(init_file):
        raise FivespotError(
            f"the sources of the package {package} are missing; install 5-Spot again with pip"
        )
    for path in init_file.parent.rglob("*.py"):
        relative_path = path.relative_to(init_file.parent)
        if "tests" not in relative_path.parts:
            yield f"{package}/{relative_path.as_posix()}", path.read_bytes()


def _licences(name: str) -> Iterator[tuple[str, bytes]]:
    """Yield the path in the archive and the content of each licence file of a Python distribution.

    Packagers for Linux may remove these files. Then yield one file whose content is the licence's name.
    """
    # Python may find several distributions of one name. In a Git checkout, the first may be an egg-info
    # folder without licence files, so use the first distribution that has such files.
    distributions = list(metadata.distributions(name=name))
    for distribution in distributions:
        folder = f"licenses/{name}-{distribution.version}"
        if files := [file for file in distribution.files or () if _LICENCE.search(file.as_posix())]:
            yield from ((f"{folder}/{file.name}", file.read_binary()) for file in files)
            return
    if not distributions:
        raise FivespotError(f"the licence of {name} is missing; install 5-Spot again with pip")
    fields = distributions[0].metadata
    licence_names = fields.get_all("License-Expression") or fields.get_all("License") or ()
    yield f"{folder}/LICENSE", "\n".join(licence_names).encode()
