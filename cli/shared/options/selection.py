"""The options that select machines: their names, `-n`, `-A` and `-l`."""

import functools
from collections.abc import Callable
from typing import Any

import click

from fivespot.adapters.options import F, with_options
from fivespot.cli.shared.options.objects import MACHINE, NAMESPACE
from fivespot.core.errors import InvalidSpec
from fivespot.core.kubernetes.label_selectors import parse_selector
from fivespot.core.library.selection import Selection


def machines_argument(command: F) -> F:
    """Add the argument `[MACHINE]...` to a command that has `selection_options`."""
    return click.argument("machines", nargs=-1, type=MACHINE, metavar="[MACHINE]...")(command)


def selection_options(
    default: str = "the namespace of the context", *, labels: bool = True
) -> Callable[[F], F]:
    """Add `-n`, `-A` and `-l` to a command. It gets them as `selection`, with the names in `machines`.

    Args:
        default: where the command looks without `-n` and `-A`, as the help text says it.
        labels: whether to add `-l`.
    """
    shown = f"Namespace of the machines.  [default: {default}]"
    namespace = click.option("--namespace", "-n", type=NAMESPACE, metavar="NAME", help=shown)
    everywhere = click.option(
        "--all-namespaces", "-A", is_flag=True, help="Look in all namespaces.  [default: see --namespace]"
    )
    selector = click.option(
        "--selector",
        "-l",
        multiple=True,
        metavar="LABELS",
        help="Only the machines with these labels, such as floor=2,team!=rates. If repeated, all apply.  "
        "[default: any labels]",
    )

    def decorate(command: F) -> F:
        @functools.wraps(command)
        def gathered(
            *args: Any,
            namespace: str | None,
            all_namespaces: bool,
            machines: tuple[str, ...] | str = (),
            selector: tuple[str, ...] = (),
            **others: Any,
        ) -> Any:
            names = (machines,) if isinstance(machines, str) else machines
            joined = ",".join(map(checked_selector, selector)) or None
            selection = Selection(
                names=names, namespace=namespace, all_namespaces=all_namespaces, selector=joined
            )
            _require_names_in_scope(selection)
            return command(*args, selection=selection, **others)

        return with_options(gathered, namespace, everywhere, *([selector] if labels else []))

    return decorate


def _require_names_in_scope(selection: Selection) -> None:
    scope = selection.scope()
    for key in selection.full_names():
        if scope and not key.startswith(f"{scope}/"):
            raise click.UsageError(f"{key} is not in namespace {scope}; leave out -n")


def require_one_scope(selection: Selection) -> None:
    """Fail with a usage error if both `-n` and `-A` are given.

    Commands that only read ignore `-n` then. A command that changes machines must not.
    """
    if selection.namespace and selection.all_namespaces:
        raise click.UsageError("-n and -A exclude each other; remove one of them")


def checked_selector(selector: str, option: str = "--selector") -> str:
    """Return a valid label selector, or fail with a usage error about `option`."""
    try:
        # An empty selector is refused, too: an unset variable of a script must not select all machines.
        parse_selector(selector)
    except InvalidSpec as error:
        raise click.BadParameter(f"{error.value!r}: {error.remedy}", param_hint=repr(option)) from error
    return selector
