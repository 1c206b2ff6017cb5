"""Output formats: aligned columns, JSON, YAML, instants and spans. The same input gives the same bytes."""

import functools
import json
import re
import sys
from collections.abc import Callable, Iterable
from datetime import datetime, timedelta
from typing import Any, Final

import click
lazy import yaml

from fivespot.adapters.options import F
from fivespot.cli.shared.printing.terminal import fold_lines
from fivespot.core.times.instant import format_instant
lazy from fivespot.adapters.files.scalars import Loader

_CLOCK_OR_DATE: Final = re.compile("[0-9]+[:-][0-9:/-]+")
_NUMBER_OR_INSTANT: Final = re.compile(
    r"""[-+]?(0x[0-9a-f]+|0o[0-7]+|0b[-+]?[01]+|(\.[0-9]+|[0-9]+(\.[0-9]*)?)(e[-+]?[0-9]+)?)
        |[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}[T ]+[0-9]{1,2}:.*""",
    re.VERBOSE | re.IGNORECASE,
)
"""Match it without underscores: kubectl drops them all, and so reads `0_B1` as the binary number 1."""
_UNITS: Final = (("d", 86_400), ("h", 3600), ("m", 60), ("s", 1))


class _Format(click.Choice[str]):
    """A click choice of output formats that accepts `text` and `table` as synonyms."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        synonym = {"text": "table", "table": "text"}.get(value)
        return super().convert(synonym if synonym in self.choices else value, param, ctx)


def _fold_on_terminal(_context: click.Context, _option: click.Parameter, output: str) -> str:
    fold_lines(sys.stdout, output)
    return output


def output_option(*formats: str, default_help: str | None = None) -> Callable[[F], F]:
    """Return the option `--output` with these formats. The first format is the default.

    `default_help` replaces the default in the help, for a command that sometimes chooses another format.
    """
    return click.option(
        "--output",
        "-o",
        type=_Format(formats),
        default=formats[0],
        show_default=not default_help,
        callback=_fold_on_terminal,
        help="Output format." + (f"  [default: {default_help}]" if default_help else ""),
    )


def echo_json(value: Any) -> None:
    """Print a value as JSON."""
    click.echo(json.dumps(value, indent=2, ensure_ascii=False))


def echo_json_list(objects: Iterable[Any]) -> None:
    """Print Kubernetes objects as one List, as `kubectl get -o json` does."""
    echo_json({"apiVersion": "v1", "kind": "List", "items": list(objects)})


def echo_manifests(objects: Iterable[Any], output: str) -> None:
    """Print Kubernetes objects as YAML documents, or as one List if `output` is `json`."""
    if output == "json":
        echo_json_list(objects)
    else:
        echo_documents(map(yaml_text, objects))


def echo_documents(texts: Iterable[str]) -> None:
    """Print YAML documents, each after a line `---`.

    The first needs one, too: if a script appends two outputs, kubectl would silently merge two objects.
    """
    click.echo("".join(f"---\n{text}" for text in texts), nl=False)


def echo_yaml(value: Any) -> None:
    """Print a value as YAML that kubectl reads as the same value."""
    click.echo(yaml_text(value), nl=False)


def yaml_text(value: Any) -> str:
    """Return the text that `echo_yaml` prints. Like kubectl, libyaml escapes characters above U+FFFF."""
    return _yaml_writer()(value)


@functools.cache
def _yaml_writer() -> Callable[[Any], str]:
    """Return a function that dumps a value as YAML, and quotes each string that a reader could misread."""

    class Dumper(yaml.CSafeDumper if yaml.__with_libyaml__ else yaml.SafeDumper):  # type: ignore[misc]
        """Quotes times and dates, because some YAML readers do not read `09:30` and `2026-12-25` as text."""

    # PyYAML quotes a string only if one of its resolvers takes it for another type. kubectl also reads `12e4`
    # as a number and `y` as a boolean, so add the resolvers of our Loader, which reads as kubectl does.
    for first_character, resolvers in Loader.yaml_implicit_resolvers.items():
        for tag, pattern in resolvers:
            Dumper.add_implicit_resolver(tag, pattern, [first_character])

    def represent_text(dumper: yaml.SafeDumper, value: str) -> yaml.ScalarNode:
        style = None
        if _CLOCK_OR_DATE.fullmatch(value) or not value.replace("\n", "").isprintable():
            style = '"'
        elif _NUMBER_OR_INSTANT.fullmatch(value.replace("_", "")):
            style = "'"
        return dumper.represent_scalar("tag:yaml.org,2002:str", value, style=style)

    Dumper.add_representer(str, represent_text)
    return lambda value: yaml.dump(value, Dumper=Dumper, sort_keys=False, allow_unicode=True, width=120)


def instant_or_null(at: datetime | None) -> str | None:
    """Return an instant as RFC 3339 text for JSON and YAML, or None for None."""
    return format_instant(at) if at is not None else None


@functools.lru_cache(maxsize=4096)
def format_duration(length: timedelta) -> str:
    """Format a span of time to the second, without units that are zero: `3d4h`, `11h59m30s`, `0s`."""
    rest = round(length.total_seconds())
    text = ""
    for unit, size in _UNITS:
        count, rest = divmod(rest, size)
        text += f"{count}{unit}" if count else ""
    return text or "0s"


def hours(value: float) -> str:
    """Format hours with one decimal: `64.9 h`."""
    return f"{value:.1f} h"
