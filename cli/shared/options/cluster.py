"""The options that name a cluster and a user. `adapters/kube/client/config` reads the kubeconfig."""

import contextlib
import functools
from collections.abc import AsyncIterator
from typing import Any, Final, cast

import attrs
import click

from fivespot.adapters.options import F, setting
from fivespot.cli.shared.connection import Connection, LeaseName
from fivespot.cli.shared.printing.terminal import without_progress
lazy from fivespot.adapters.kube.client.gateway import Gateway


@attrs.frozen
class ClusterAccess:
    """The cluster and the user that a command's options name. A field that is None means the default.

    Attributes:
        acting_as: a user to impersonate.
        groups: the groups of that user.
        lease: the namespace and the name of the controller's Lease.
    """

    kubeconfig: str | None = None
    context: str | None = None
    acting_as: str | None = None
    groups: tuple[str, ...] = ()
    lease: LeaseName = LeaseName()

    @property
    def kubectl_flags(self) -> list[str]:
        """The arguments with which kubectl reaches the same cluster; none for the default one."""
        flags = {"--kubeconfig": self.kubeconfig, "--context": self.context}
        return [word for flag, value in flags.items() if value for word in (flag, value)]

    async def connect(self, *, announce: bool = False, restarts_login: bool = False) -> Gateway:
        """Return a client for the cluster.

        Args:
            announce: print context and server on standard error, as every command that writes must.
            restarts_login: start an exec plugin again if it hangs, as a controller must.

        Raises:
            NoCluster: there is no kubeconfig, or it cannot be used.
        """
        # An exec plugin may prompt.
        with without_progress():
            gateway = await Gateway.connect(
                kubeconfig=self.kubeconfig,
                context=self.context,
                acting_as=self.acting_as,
                groups=self.groups,
                patient=True,
                restarts_login=restarts_login,
            )
        if announce:
            click.echo(f"Using {gateway.label}", err=True)
        return gateway

    @contextlib.asynccontextmanager
    async def open(self, *, announce: bool = False, allow_local: bool = False) -> AsyncIterator[Connection]:
        """Yield a connection to the cluster, and close it. See `connect` and `Connection`."""
        async with (
            await self.connect(announce=announce) as gateway,
            Connection(gateway, self.lease, allow_local=allow_local) as connection,
        ):
            yield connection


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

    context = setting(
        "--context",
        metavar="NAME",
        envvar="FIVESPOT_CONTEXT",
        help="Context in the kubeconfig.  [default: its current context]",
    )
    kubeconfig = setting(
        "--kubeconfig",
        type=click.Path(exists=True, dir_okay=False),
        metavar="FILE",
        envvar="FIVESPOT_KUBECONFIG",
        help="Kubeconfig of the management cluster.  [default: as for kubectl: $KUBECONFIG, "
        "else ~/.kube/config, else the pod's ServiceAccount]",
    )
    return kubeconfig(context(cast("F", gathered)))


def cluster_and_user_options(command: F) -> F:
    """Add `cluster_options`, and `--as` and `--as-group`, which become a part of `cluster`."""
    user = click.option(
        "--as",
        "acting_as",
        metavar="USER",
        help="Send all requests as this user. You need the permission to impersonate users.  "
        "[default: the user of the kubeconfig]",
    )
    groups = click.option(
        "--as-group",
        multiple=True,
        metavar="GROUP",
        help="A group of the user of --as. May be repeated.  [default: none]",
    )
    return cluster_options(user(groups(command)))


local_child_option: Final = setting(
    "--allow-local-child",
    is_flag=True,
    envvar="FIVESPOT_ALLOW_LOCAL_CHILD",
    help="Accept child clusters on loopback, link-local and metadata addresses, "
    "for tests and for installations on one machine.  [default: no]",
)
"""For commands that connect to child clusters."""
