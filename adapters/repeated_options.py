"""Options that take one value, but are given several. Click would silently drop all but the last.

A dropped input changes the result, as a second `--like` does, so it is refused. An option that chooses an
output, a namespace or a connection keeps the last value, as in kubectl: aliases append to a command line to
override these. So does each option of a service. Helm's `extraArgs` and units override its settings, and a
service that does not start gives no host back.
"""

import copy
from collections.abc import Iterator
from typing import Final

import click

_OUTPUTS: Final = ("output", "display-tz", "log-format", "log-level", "schemas", "write-kubeconfig")
_NAMESPACES: Final = ("namespace", "lease-namespace")
_CONNECTIONS: Final = (
    *("kubeconfig", "context", "as", "child-kubeconfig", "child-context", "socket"),
    *("bind-address", "health-port", "metrics-port"),
)
_LAST_VALUE_APPLIES: Final = frozenset(f"--{name}" for name in (*_OUTPUTS, *_NAMESPACES, *_CONNECTIONS))
_SERVICES: Final = ("run", "owner-first")


def checked_repeats(parent: click.Context, command: click.Command, args: list[str]) -> list[str]:
    """Return the options that have different values in `args`, and keep the last one.

    Raises:
        click.UsageError: an option that takes one input has different values.
    """
    overridden = []
    for ctx, option, values in _repeats(parent, command, args):
        if ctx.command.name not in _SERVICES and _LAST_VALUE_APPLIES.isdisjoint(option.opts):
            given = " and ".join(map(repr, values))
            raise click.UsageError(f"{'/'.join(option.opts)} takes one value, but got {given}; keep one", ctx)
        overridden.append(option.opts[0])
    return overridden


def _repeats(
    parent: click.Context, command: click.Command, args: list[str]
) -> Iterator[tuple[click.Context, click.Option, list[str]]]:
    # The new context inherits the names of the help option from `parent`. Click builds that option once, and
    # caches it in the command. Without `parent`, the command would keep only the default name, `--help`.
    ctx = click.Context(command, parent, info_name=command.name, resilient_parsing=True)
    options = [
        it for it in command.params if isinstance(it, click.Option) and not (it.multiple or it.is_flag)
    ]
    parser = command.make_parser(ctx)
    for option in options:
        collecting = copy.copy(option)
        collecting.multiple = True
        collecting.add_to_parser(parser, ctx)  # this replaces the option of the same names
    values_by_name, remaining_args, _ = parser.parse_args(list(args))
    for option in options:
        given = values_by_name.get(option.name, ())
        # For an optional value that is left out, as in `--month`, the parser has a marker.
        values = [*dict.fromkeys(it if isinstance(it, str) else option.flag_value for it in given)]
        if len(values) > 1:
            yield ctx, option, values
    if isinstance(command, click.Group) and remaining_args:
        subcommand = command.get_command(ctx, remaining_args[0])
        if subcommand:
            yield from _repeats(ctx, subcommand, remaining_args[1:])
