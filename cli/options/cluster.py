"""The user's own kubeconfig: its options, and checks with better messages than those of the client library.

`adapters/kube/client/kubeconfig.py` checks the kubeconfigs from Secrets.
"""

import functools
import os
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, TypeVar, cast

import attrs
import click
import yaml

from fivespot.adapters.kube.client.service_account import in_cluster

if TYPE_CHECKING:
    from fivespot.adapters.kube.client.gateway import Gateway

F = TypeVar("F", bound=Callable[..., Any])
_HOME: Final = "~/.kube/config"


@attrs.frozen
class ClusterAccess:
    """The cluster that the options of a command name. None means the default.

    Attributes:
        acting_as: a user to impersonate.
        groups: the groups of that user.
    """

    kubeconfig: str | None = None
    context: str | None = None
    acting_as: str | None = None
    groups: tuple[str, ...] = ()

    def check(self) -> None:
        """Check that there is a cluster to connect to. The kubeconfig is found as by kubectl.

        Raises:
            click.ClickException: there is no kubeconfig, it cannot be read, or it does not have the context. The
                message names the file and the remedy.
        """
        if self.kubeconfig is not None or self.context is not None or in_cluster() is None:
            _check_files(_files(self.kubeconfig), self.context)

    async def connect(self) -> "Gateway":
        """Return a client for the cluster, after `check`."""
        from fivespot.adapters.kube.client.gateway import Gateway  # noqa: PLC0415 - not for --help

        self.check()
        return await Gateway.connect(
            kubeconfig=self.kubeconfig, context=self.context, acting_as=self.acting_as, groups=self.groups
        )


def cluster_options(command: F) -> F:
    """Add `--kubeconfig` and `--context` to a command, which gets them as `cluster` (ClusterAccess)."""

    @functools.wraps(command)
    def gathered(
        *args: Any,
        kubeconfig: str | None,
        context: str | None,
        acting_as: str | None = None,
        as_group: tuple[str, ...] = (),
        **others: Any,
    ) -> Any:
        return command(*args, cluster=ClusterAccess(kubeconfig, context, acting_as, as_group), **others)

    context = click.option(
        "--context",
        metavar="NAME",
        envvar="FIVESPOT_CONTEXT",
        show_envvar=True,
        help="Context in the kubeconfig.  [default: its current context]",
    )
    kubeconfig = click.option(
        "--kubeconfig",
        type=click.Path(exists=True, dir_okay=False),
        metavar="FILE",
        envvar="FIVESPOT_KUBECONFIG",
        show_envvar=True,
        help="Kubeconfig of the management cluster.  [default: in a pod its ServiceAccount, else the kubeconfig that kubectl uses]",
    )
    return kubeconfig(context(cast("F", gathered)))


def acting_as_option(command: F) -> F:
    """Add `--as` and `--as-group` to a command that has `cluster_options`."""
    user = click.option(
        "--as",
        "acting_as",
        metavar="USER",
        help="Send all requests as this user. You need the permission to impersonate users.  [default: the user of the kubeconfig]",
    )
    groups = click.option(
        "--as-group",
        multiple=True,
        metavar="GROUP",
        help="A group of the user of --as. May be repeated.  [default: none]",
    )
    return user(groups(command))


local_child_option: Final = click.option(
    "--allow-local-child",
    is_flag=True,
    envvar="FIVESPOT_ALLOW_LOCAL_CHILD",
    show_envvar=True,
    help="Accept child clusters on loopback, link-local and metadata addresses, for tests and for installations on one machine.  [default: no]",
)
"""For commands that connect to child clusters."""


def _check_files(files: list[Path], context: str | None) -> None:
    configs = [_read(file) for file in files]
    shown = ", ".join(str(file) for file in files)
    contexts = {str(entry.get("name")) for config in configs for entry in _entries(config, "contexts")}
    if not contexts:
        raise click.ClickException(f"{shown} has no contexts; name another kubeconfig with --kubeconfig")
    has = ", ".join(sorted(contexts))
    current = next(
        (str(config["current-context"]) for config in configs if config.get("current-context")), ""
    )
    if not (context or current):
        raise click.ClickException(
            f"{shown} has no current-context; choose one of these with --context: {has}"
        )
    if (context or current) not in contexts:
        raise click.ClickException(
            f"{shown} has no context {context or current!r}; choose one of these with --context: {has}"
        )


def _files(kubeconfig: str | None) -> list[Path]:
    if kubeconfig is not None:
        return [Path(kubeconfig)]
    listed = os.environ.get("KUBECONFIG")
    named = [part for part in (listed or _HOME).split(os.pathsep) if part]
    found = [path for path in (Path(part).expanduser() for part in named) if path.is_file()]
    if not found:
        where = f"no file in $KUBECONFIG exists ({listed})" if listed else f"there is no {_HOME}"
        message = f"no kubeconfig found: {where}, and this process does not run in a pod; name a kubeconfig with --kubeconfig"
        raise click.ClickException(message)
    return found


def _read(file: Path) -> Mapping[str, Any]:
    try:
        config = yaml.safe_load(file.read_text(encoding="utf-8"))
    except OSError as error:
        raise click.ClickException(
            f"{file} cannot be read: {error.strerror}; check its permissions"
        ) from error
    except UnicodeDecodeError as error:
        raise click.ClickException(f"{file} is not a kubeconfig: its encoding is not UTF-8") from error
    # For some values, such as impossible dates, PyYAML raises ValueError and others instead of YAMLError.
    except (yaml.YAMLError, ValueError, TypeError, RecursionError) as error:
        mark = getattr(error, "problem_mark", None)
        place = f"{file}:{mark.line + 1}" if mark is not None else str(file)
        raise click.ClickException(
            f"{place}: this is not valid YAML, so the file is not a kubeconfig"
        ) from error
    if not isinstance(config, Mapping):
        message = f"{file} is not a kubeconfig; a kubeconfig is a mapping with clusters, users and contexts"
        raise click.ClickException(message)
    return config


def _entries(config: Mapping[str, Any], name: str) -> list[Mapping[str, Any]]:
    found = config.get(name)
    return [entry for entry in found if isinstance(entry, Mapping)] if isinstance(found, list) else []
