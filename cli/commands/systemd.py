"""`5spot systemd`: the two files of a controller that runs as a service of a server."""

import asyncio

import click

from fivespot.cli.shared.installation.rules.systemd import UNIT
from fivespot.cli.shared.options.cluster import ClusterAccess, cluster_options
lazy from fivespot.adapters.kube.client.config.context import ContextChoice, find_context
lazy from fivespot.cli.systemd.account_kubeconfig import account_kubeconfig


@click.group("systemd")
def command() -> None:
    """Print the files for a controller that runs as a systemd service, without an image.

    Apply `5spot manifests --systemd` first. docs/installing.md has all steps.
    """


@command.command("unit", short_help="Print 5spot-controller.service.")
def unit() -> None:
    """Print the unit, for /etc/systemd/system/5spot-controller.service.

    It runs the controller and the providers as a user without privileges. It needs systemd 247 or later,
    5-Spot in the virtual environment /opt/5spot, and /etc/5spot-controller.kubeconfig.
    """
    click.echo(UNIT, nl=False)


@command.command("kubeconfig", short_help="Print a kubeconfig with only the controller's permissions.")
@cluster_options
def kubeconfig(cluster: ClusterAccess) -> None:
    """Print a kubeconfig with only the controller's permissions, for /etc/5spot-controller.kubeconfig.

    It has the address of your context, and the token in the Secret 5spot-controller-token of 5spot-system.
    The token is valid until you delete that Secret, so keep the output secret.
    """

    async def text() -> str:
        async with await cluster.connect(announce=True) as gateway:
            context = find_context(cluster.kubeconfig, ContextChoice(cluster.context), pod=None)
            return await account_kubeconfig(gateway, context)

    click.echo(asyncio.run(text()), nl=False)
