"""Print JSON or YAML one machine at a time. The whole text of a large fleet takes hundreds of megabytes."""

import json
from collections.abc import Iterable, Mapping
from typing import Any, Final

import click

from fivespot.cli.shared.printing.output import yaml_text
from fivespot.cli.shared.printing.remarks import remarks_as_json
from fivespot.core.public.remarks import Remark

_PLACEHOLDER: Final = "ENTRIES-OF-MACHINES"


def entry_text(value: Any, output: str) -> str:
    """Return one machine as `json` or `yaml`, indented for the list `machines`."""
    if output == "yaml":
        return yaml_text([value])
    return json.dumps(value, indent=2, ensure_ascii=False).replace("\n", "\n    ")


def echo_with_machines(
    value: Mapping[str, Any], remarks: Iterable[Remark], entries: Iterable[str], output: str
) -> None:
    """Print `value` and the remarks as JSON or YAML, with the results of `entry_text` as `machines`.

    `value` is rendered with a placeholder in that list, and the entries are printed in its place.
    """
    entries = iter(entries)
    first = next(entries, "")
    frame = {**value, "machines": [_PLACEHOLDER] if first else [], **remarks_as_json(remarks)}
    text = yaml_text(frame) if output == "yaml" else f"{json.dumps(frame, indent=2, ensure_ascii=False)}\n"
    head, _, tail = text.partition(entry_text(_PLACEHOLDER, output))
    click.echo(head + first, nl=False)
    for entry in entries:
        click.echo(entry if output == "yaml" else f",\n    {entry}", nl=False)
    click.echo(tail, nl=False)
