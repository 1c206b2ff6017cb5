#!/usr/bin/python3 -I
"""Build the node agent as one static file; `make agent` calls this.

The file is a static CPython, followed by a zip of the modules that the agent imports. It needs no libc, no
Python and no temporary folder.

This runs on Debian 12, with the distribution's Python and compiler.
"""

import hashlib
import json
import py_compile
import re
import subprocess
import sys
import sysconfig
import zipfile
from modulefinder import AddPackagePath, ModuleFinder
from pathlib import Path
from tempfile import TemporaryDirectory

HERE = Path(__file__).resolve().parent
PYTHON = f"python3.{sys.version_info.minor}"

# The agent works without the first four. The others are named in imports that the static file never runs.
LEFT_OUT = [
    "psutil",
    "pyroute2",
    "tzdata",
    "zoneinfo",
    "fivespot.adapters.files",
    "fivespot.agent.packaging.archive",
    "fivespot.cli",
    "fivespot.core.library.fleet",
    "fivespot.core.ports",
    "asyncio",
    "pydoc",
    "unittest",
]
# Python imports these by a name that it computes.
ENCODINGS = ["ascii", "idna", "latin_1", "utf_8", "utf_8_sig"]

NEEDS = "This needs Debian 12, and: apt-get install gcc libpython3-dev libssl-dev libbluetooth-dev"


def main() -> None:
    """Write OUTPUT, with the pure Python packages of a folder."""
    packages = Path(sys.argv[1]).resolve()
    output = Path(sys.argv[2]).resolve()
    output.parent.mkdir(parents=True, exist_ok=True)
    with TemporaryDirectory(dir=output.parent) as temporary:
        folder = Path(temporary)
        source = python_source(output.parent)
        link(source, folder)
        append_modules([HERE.parents[2] / "src", packages, Path(sysconfig.get_path("stdlib"))], folder)
        record_source(source, folder)
        (folder / "program").replace(output)
    print(f"{output}: {output.stat().st_size / 1e6:.1f} MB")


def python_source(folder: Path) -> Path:
    """Return CPython's source archive, for `_ssl`: the distribution has that only as a shared library."""
    if not (archives := sorted(folder.glob(f"{PYTHON}_*.orig.tar.*"))):
        lists = folder / "apt-lists"
        (lists / "partial").mkdir(parents=True, exist_ok=True)
        places = {"Etc::SourceList": source_list(folder), "Etc::SourceParts": "-", "State::Lists": lists}
        apt = ["apt-get", "-qq", *(f"-oDir::{name}={path}" for name, path in places.items())]
        subprocess.run([*apt, "update"], check=True)
        subprocess.run([*apt, "source", "--download-only", "--tar-only", PYTHON], check=True, cwd=folder)
        archives = sorted(folder.glob(f"{PYTHON}_*.orig.tar.*"))
    return archives[-1]


def source_list(folder: Path) -> Path:
    """Write apt's list of Debian's mirrors again, for source packages. Return the new file."""
    # Docker's image has the first file. Debian's installer and debootstrap write the second.
    for name, copy, line, kind in (
        ("/etc/apt/sources.list.d/debian.sources", "apt.sources", r"^Types:.*", "Types: deb-src"),
        ("/etc/apt/sources.list", "apt.list", r"^[ \t]*deb(?=\s)", "deb-src"),
    ):
        text = Path(name).read_text() if Path(name).exists() else ""
        text = re.sub(r"^[ \t]*(deb-src\s|deb\s.*cdrom:).*", "", text, flags=re.MULTILINE)
        text, entries = re.subn(line, kind, text, flags=re.MULTILINE)
        if entries:
            (folder / copy).write_text(text)
            return folder / copy
    sys.exit("apt has no mirror of Debian; add one to /etc/apt/sources.list: the build needs Python's source")


def link(source: Path, folder: Path) -> None:
    """Compile and link the static Python."""
    unpack = ["tar", "-xf", source, "-C", folder, "--strip-components=1", "--wildcards", "*/Modules/*"]
    subprocess.run(unpack, check=True)
    modules = folder / "Modules"
    include = sysconfig.get_path("include")
    # gnu2x is C23, by the name that the compiler of Debian 12 knows, too.
    flags = (
        f"-std=gnu2x -O2 -s -static -w -Wl,--no-warnings -DPy_BUILD_CORE_MODULE "
        f"-I{include} -I{include}/internal -I{modules} -Wl,--wrap=dlopen,--wrap=__libc_dlopen_mode"
    )
    files = [HERE / "launcher.c", modules / "_ssl.c"]
    libraries = f"-L{sysconfig.get_config_var('LIBPL')} -l{PYTHON} -lssl -lcrypto -lexpat -lz -lm"
    command = ["gcc", *flags.split(), *files, "-o", folder / "program", *libraries.split()]
    subprocess.run(command, check=True)


def append_modules(path: list[Path], folder: Path) -> None:
    """Append a zip with the bytecode of everything that the agent imports."""
    # The subpackages are the top-level folders of the checkout.
    AddPackagePath("fivespot", str(HERE.parents[2]))
    finder = ModuleFinder([str(each) for each in path], excludes=LEFT_OUT)
    finder.import_hook("fivespot.agent.main")
    finder.import_hook("encodings", None, ENCODINGS)
    with zipfile.ZipFile(folder / "program", "a", zipfile.ZIP_DEFLATED) as archive:
        for name, module in sorted(finder.modules.items()):
            if (module.__file__ or "").endswith(".py"):
                code = py_compile.compile(
                    module.__file__,
                    folder / "code",
                    doraise=True,
                    optimize=1,
                    invalidation_mode=py_compile.PycInvalidationMode.UNCHECKED_HASH,
                )
                archive.write(code, name.replace(".", "/") + ("/__init__.pyc" if module.__path__ else ".pyc"))


def record_source(source: Path, folder: Path) -> None:
    """Append the origin of `_ssl`, for the SBOMs (deploy/release/image.py). It is in no installed package."""
    origin = {
        "archive": source.name,
        "version": source.name.partition("_")[2].partition(".orig")[0],
        "sha256": hashlib.sha256(source.read_bytes()).hexdigest(),
    }
    with zipfile.ZipFile(folder / "program", "a") as archive:
        archive.writestr("_ssl.json", json.dumps(origin))


if __name__ == "__main__":
    try:
        main()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"{error}\n{NEEDS}")
