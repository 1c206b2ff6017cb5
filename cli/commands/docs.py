"""`5spot docs`: reference pages that are made from the models."""

from pathlib import Path

import click

from fivespot.cli.shared.printing.files import write
from fivespot.core.api.reference import api_reference

HEADER = (
    "<!-- Made from the models by `5spot docs api`; change them (core/api/) and run `make generate`. -->\n\n"
)


@click.group("docs")
def command() -> None:
    """Print reference pages that are generated from the models."""


@command.command("api")
@click.option(
    "--output",
    type=click.Path(dir_okay=False, path_type=Path),
    metavar="FILE",
    help="Write the page to this file.",
)
def api(output: Path | None) -> None:
    """Print the reference of all kinds and fields, as Markdown."""
    text = HEADER + api_reference()
    if output is None:
        click.echo(text, nl=False)
    else:
        write(output, text)
