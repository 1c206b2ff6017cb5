"""`5spot crds`: print the CustomResourceDefinitions, which are generated from the models."""

import json
from pathlib import Path

import click
import yaml

from fivespot.cli.shared.options.groups import group_options
from fivespot.cli.shared.printing.files import write
from fivespot.cli.shared.printing.output import echo_documents, echo_json_list
from fivespot.core.api.json_schema import json_schema
from fivespot.core.api.kinds import Kind, crd, kinds
lazy from fivespot.core.api.allowed import AllowedGroups

HEADER = "# Made from the models by `5spot crds`; change them (core/api/) and run `make generate`.\n"


@click.command("crds")
@click.option(
    "--output",
    "-o",
    type=click.Path(file_okay=False),
    metavar="yaml|json|DIR",
    help="Print in this format, or write one YAML file for each kind into this folder.  [default: yaml]",
)
@click.option(
    "--schemas",
    type=click.Path(file_okay=False, path_type=Path),
    metavar="DIR",
    help="Write a JSON Schema of each kind into this folder, for editors. Without --output, print nothing.  "
    "[default: none]",
)
@group_options
def command(output: str | None, schemas: Path | None, allowed: AllowedGroups) -> None:
    """Print the CustomResourceDefinitions of 5-Spot.

    Without options, the command prints them as one YAML stream, for `kubectl apply --server-side -f -`.
    """
    all_kinds = kinds(allowed)
    if schemas is not None:
        for kind in all_kinds:
            write(
                schemas / f"{kind.name.lower()}_{kind.version}.json",
                json.dumps(json_schema(kind), indent=2) + "\n",
            )
    if output == "json":
        echo_json_list(map(crd, all_kinds))
    elif output == "yaml" or (output is None and schemas is None):
        echo_documents(map(text_of, all_kinds))
    elif output is not None:
        for kind in all_kinds:
            write(Path(output) / file_name(kind), text_of(kind))


def file_name(kind: Kind) -> str:
    """Return the name of a CRD's file: `<plural>.<group>.yaml`."""
    return f"{kind.plural}.{kind.group}.yaml"


def text_of(kind: Kind) -> str:
    """Return the text of a CRD's file."""
    return HEADER + yaml.safe_dump(crd(kind), sort_keys=False, allow_unicode=True, width=1000)
