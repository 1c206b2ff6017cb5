"""What the options of both commands share."""

from collections.abc import Callable
from typing import Any, TypeVar, cast

import click

F = TypeVar("F", bound=Callable[..., Any])


def setting(*names: str, **attributes: Any) -> Callable[[F], F]:
    """Return an option whose help shows its default and its environment variable, if it has them."""
    return click.option(*names, show_default=True, show_envvar=True, **attributes)


def given_names(context: click.Context) -> set[str]:
    """Return the names of the command's parameters that a flag or a variable has set."""
    source_of = context.get_parameter_source
    names = (str(each.name) for each in context.command.params)
    return {name for name in names if source_of(name) not in (None, click.core.ParameterSource.DEFAULT)}


def is_given(name: str) -> bool:
    """Whether a flag or a variable has set this parameter of the running command."""
    return click.get_current_context().get_parameter_source(name) is not click.core.ParameterSource.DEFAULT


def with_options(command: Callable[..., Any], *options: Callable[[F], F]) -> F:
    """Return the command with these options, which its help lists in this order."""
    for option in reversed(options):
        command = option(cast("F", command))
    return cast("F", command)
