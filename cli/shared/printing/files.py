"""Writes the files that commands create."""

import os
from pathlib import Path

import click

from fivespot.adapters.node.files import replace_file


def write(path: Path, text: str) -> None:
    """Replace a file atomically, so that no reader finds half of it, and print what was done.

    Missing folders are created. A file that already has this content is not written.

    Raises:
        click.FileError: the file cannot be written.
    """
    try:
        if os.path.isfile(path) and path.read_bytes() == text.encode():
            click.echo(f"{path} is up to date", err=True)
            return
        path.parent.mkdir(parents=True, exist_ok=True)
        replace_file(path, text.encode())
    except OSError as error:
        raise click.FileError(str(path), error.strerror or str(error)) from error
    click.echo(f"wrote {path}", err=True)
