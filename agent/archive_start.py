"""Starts the agent from its archive, so that it outlasts a new archive and a new Python on its host."""

import contextlib
import importlib
import os
import sys
import zipimport
from typing import Final

_LATE: Final = ("encodings.idna", "encodings.utf_16", "encodings.utf_8_sig")
"""Python imports these at their first use, which may be for a request."""


class _Importer(zipimport.zipimporter):
    """Compiles a module once. zipimport compiles it a second time, only to learn its file's name."""

    def get_filename(self, fullname: str) -> str:
        name = fullname.rpartition(".")[2] + ("/__init__.py" if self.is_package(fullname) else ".py")
        return f"{self.archive}/{self.prefix}{name}"


class _PythonRemoved:
    """The last finder. If the standard library is gone, it ends the process, which systemd starts again."""

    @staticmethod
    def find_spec(name: str, *_: object) -> None:
        if name in sys.stdlib_module_names and not os.path.exists(os.__file__):  # noqa: PTH110
            os.write(2, f"the Python of this agent was removed, and it needs {name}, so it ends\n".encode())
            os._exit(1)


def start() -> None:
    """Run the command of this process's arguments."""
    _pin(sys.path[0])
    with contextlib.suppress(OSError), open("/proc/self/comm", "w") as name:  # noqa: PTH123
        name.write("5spot-agent")
    from fivespot.agent.main import main  # noqa: PLC0415 - from the pinned file

    if sys.argv[1:2] == ["run"]:
        for module in _LATE:
            importlib.import_module(module)
        sys.meta_path.append(_PythonRemoved)
    main()


def _pin(path: str) -> None:
    """Import from the open file from now on: zipimport opens the path again for each module."""
    pinned = f"/proc/self/fd/{os.open(path, os.O_RDONLY)}"
    if not os.path.exists(pinned):  # noqa: PTH110
        return
    sys.path[0] = pinned
    sys.path_hooks.insert(0, _Importer)
    for package in ("fivespot", "fivespot.agent"):
        sys.modules[package].__path__ = [f"{pinned}/{package.replace('.', '/')}"]
