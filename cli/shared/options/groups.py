"""`--bootstrap-group` and `--infrastructure-group`: the API groups whose kinds machines may use."""

import functools
from collections.abc import Callable
from typing import Any

import click

from fivespot.adapters.options import F, setting, with_options
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import BOOTSTRAP_GROUPS, INFRASTRUCTURE_GROUPS
lazy from fivespot.core.api.allowed import AllowedGroups


def _group_option(role: str, default: tuple[str, ...]) -> Callable[[F], F]:
    return setting(
        f"--{role}-group",
        f"{role}_groups",
        multiple=True,
        metavar="GROUP",
        default=default,
        envvar=f"FIVESPOT_{role.upper()}_GROUPS",
        help=f"API group whose kinds may be the {role} object of a machine. It replaces the default groups. "
        "May be repeated.",
    )


def group_options(command: F) -> F:
    """Add `--bootstrap-group` and `--infrastructure-group` to a command, and refuse invalid groups.

    The command gets both as `allowed` (AllowedGroups).
    """

    @functools.wraps(command)
    def gathered(
        *args: Any, bootstrap_groups: tuple[str, ...], infrastructure_groups: tuple[str, ...], **others: Any
    ) -> Any:
        try:
            allowed = AllowedGroups(bootstrap=bootstrap_groups, infrastructure=infrastructure_groups)
        except InvalidSpec as error:
            message = f"{error.value!r} is refused: {error.remedy}"
            raise click.BadParameter(message, param_hint=f"'--{error.field}-group'") from error
        return command(*args, allowed=allowed, **others)

    bootstrap: Callable[[F], F] = _group_option("bootstrap", BOOTSTRAP_GROUPS)
    return with_options(gathered, bootstrap, _group_option("infrastructure", INFRASTRUCTURE_GROUPS))
