"""Starts the agent from its archive, so that it outlasts a new archive and a new Python on its host."""

import contextlib
import functools
import gc
import importlib
import linecache
import marshal
import os
import sys
import zipimport
from collections.abc import Callable
from types import CodeType
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    import click

_LAZY_CODECS: Final = ("encodings.idna", "encodings.utf_16", "encodings.utf_8_sig")
"""Python imports these at their first use, when the host may have removed them, and hides that error.

Another failed import ends the agent, and systemd starts it with the new Python.
"""
_LARGE: Final = 4000
"""Bytes of source. The compiler's memory for a larger module would stay with the process: 1.5 MB in all."""


class _Importer(zipimport.zipimporter):
    """Imports sources with little memory. zipimport would also compile each of them twice."""

    forks = False
    """Whether a child process compiles the large modules. That is safe only before the first thread."""

    def get_filename(self, fullname: str) -> str:
        """Return the path of a module's source in the archive, without compiling it as zipimport does."""
        name = fullname.rpartition(".")[2] + ("/__init__.py" if self.is_package(fullname) else ".py")
        return f"{self.archive}/{self.prefix}{name}"

    def get_code(self, fullname: str) -> CodeType:
        """Compile a module from the archive, with as little lasting memory as possible."""
        file = self.get_filename(fullname)
        source = self.get_data(file)
        # Level 2 drops docstrings. The commands get level 1, because their docstrings are their help.
        optimize_level = 1 if fullname.startswith(("fivespot.agent.commands.", "fivespot.agent.main")) else 2
        build = functools.partial(compile, source, file, "exec", dont_inherit=True, optimize=optimize_level)
        if not self.forks or len(source) < _LARGE:
            return build()
        # Free the sources and discarded classes that attrs has left, so that this module reuses their memory.
        linecache.clearcache()
        gc.collect()
        return _compile_in_child(build) or build()


def _compile_in_child(build: Callable[[], CodeType]) -> CodeType | None:
    """Return None if the child fails. The compiler's memory ends with the child."""
    reading, writing = os.pipe()
    with os.fdopen(reading, "rb") as result:
        with os.fdopen(writing, "wb") as output:
            child = os.fork()
            if child == 0:
                try:
                    marshal.dump(build(), output)
                    output.flush()
                    os._exit(0)
                finally:
                    os._exit(1)
        data = result.read()
    _pid, wait_status = os.waitpid(child, 0)
    return marshal.loads(data) if wait_status == 0 else None  # noqa: S302 - from our child


def start() -> None:
    """Start the agent from its zip archive, and run the command in this process's arguments.

    The process gets the name `5spot-agent`, by which an agent recognizes its own commands.
    """
    _pin_archive(sys.path[0])
    with contextlib.suppress(OSError), open("/proc/self/comm", "w") as name:  # noqa: PTH123
        name.write("5spot-agent")
    if sys.argv[1:2] == ["run"] and sys.platform == "linux":
        _run_service(_import_run)
    elif sys.argv[1:2] == ["owner-first"] and sys.platform == "linux":
        _run_service(_import_owner_first)
    else:
        from fivespot.agent.main import main  # noqa: PLC0415 - from the pinned file

        main()


def _import_run() -> "click.Command":
    # The agent may need these three modules later. Importing them now costs 0.4 MB. A later import would
    # compile them in this process, which would then keep the compiler's memory as well.
    from fivespot.adapters.node import logind, sleep, wake_timer  # noqa: F401, PLC0415
    from fivespot.agent.commands import run  # noqa: PLC0415

    return run.command


def _import_owner_first() -> "click.Command":
    # `systemctl` would import this once a slice exists, when the host may have replaced its Python.
    import subprocess  # noqa: F401, PLC0415

    from fivespot.agent.commands import owner_first  # noqa: PLC0415

    return owner_first.command


def _run_service(import_command: Callable[[], "click.Command"]) -> None:
    """Run the command of a service. It loads no other command, to save memory."""
    _Importer.forks = True
    import click  # noqa: PLC0415 - from the pinned file

    from fivespot.adapters.help import keep_words_whole  # noqa: PLC0415
    from fivespot.agent import exits  # noqa: PLC0415

    command = import_command()
    _Importer.forks = False
    for module in _LAZY_CODECS:
        importlib.import_module(module)
    keep_words_whole()
    exits.execute(click.Group(commands=[command], context_settings=exits.SETTINGS))


def _pin_archive(path: str) -> None:
    """Open the archive, and import through that descriptor from now on, even if the file is replaced.

    Otherwise zipimport would open the path again for each module.
    """
    pinned = f"/proc/self/fd/{os.open(path, os.O_RDONLY)}"
    if not os.path.exists(pinned):
        return  # without /proc, imports keep using the archive's path
    sys.path[0] = pinned
    sys.path_hooks.insert(0, _Importer)
    for package in ("fivespot", "fivespot.agent"):
        sys.modules[package].__path__ = [f"{pinned}/{package.replace('.', '/')}"]
