"""`5spot-agent pack`, and the one file that `install` copies to a host."""

import os
import sys
from pathlib import Path
from typing import Final

import click

from fivespot.adapters.node.files import replace_file
from fivespot.core.errors import FivespotError

IS_STATIC: Final = bool(getattr(sys, "frozen", False))
_ARCHIVE: Final[str | None] = getattr(__spec__.loader, "archive", None)
"""The static file or the archive from which this process runs; None for an installed package."""


def own_file() -> bytes:
    """Return this agent as one file: the static file or archive that it runs from, else a new archive."""
    if _ARCHIVE:
        return Path(_ARCHIVE).read_bytes()
    from fivespot.agent.packaging.archive import build  # noqa: PLC0415 - saves memory in `run`

    return build()


def own_command() -> list[str]:
    """Return the start of a command that runs this agent again: as a static file, archive or package."""
    if IS_STATIC:
        return ["/proc/self/exe"]
    if _ARCHIVE:
        # -IBS: ignore the environment and site-packages, and write no bytecode.
        return [sys.executable, "-IBS", sys.argv[0]]
    # -P: do not import from the current folder.
    return [sys.executable, "-Pc", "from fivespot.agent.main import main; main()"]


@click.command("pack", short_help="Write this agent as one archive, for other hosts.")
@click.argument("file", type=click.Path(dir_okay=False, readable=False, path_type=Path))
def command(file: Path) -> None:
    """Write this agent to FILE, as one archive for any Linux with Python 3.11 or later.

    Copy it to a host, and run `sudo python3 FILE install` there. The host needs no pip and no network.
    """
    if IS_STATIC:
        raise FivespotError(
            "the static file has no sources to pack; copy the file itself, or run the `5spot-agent` of pip"
        )
    if file.name == "-" or (os.path.exists(file) and not os.path.isfile(file)):
        raise click.UsageError(f"FILE is {file}; name a regular file, such as 5spot-agent.pyz")
    content = own_file()
    try:
        replace_file(Path(os.path.realpath(file)), content, 0o755)
    except OSError as error:
        raise FivespotError(f"{file} cannot be written: {error.strerror}; name another file") from None
    click.echo(f"wrote {file}; copy it to a host, and run there: sudo python3 {file.name} install")
