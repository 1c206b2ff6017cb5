"""`5spot pool`: the lent hosts, as a borrower sees them."""

import asyncio
from datetime import datetime

import click

from fivespot.adapters.kube.client.errors import NotFound
from fivespot.adapters.kube.client.resources import CONFIG_MAPS
from fivespot.cli.shared.options.cluster import ClusterAccess, cluster_and_user_options
from fivespot.cli.shared.options.instants import ZONE
from fivespot.cli.shared.printing.output import echo_json, output_option
from fivespot.core.api.codec import encode
from fivespot.core.api.pool import Pool
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import POOL_CONFIG_MAP, SYSTEM_NAMESPACE
from fivespot.core.pool.config_map import read_pool
from fivespot.core.pool.summary import summary_lines
from fivespot.core.times.zones import zone

_CONFIG_MAP = f"ConfigMap {SYSTEM_NAMESPACE}/{POOL_CONFIG_MAP}"


@click.command("pool")
@click.option("--display-tz", type=ZONE, help="Time zone of the times.  [default: that of this computer]")
@output_option("text", "json")
@cluster_and_user_options
def command(display_tz: str | None, output: str, cluster: ClusterAccess) -> None:
    """Show how many hosts, cores, memory and GPUs are lent now, until when, and what is announced next.

    Run it on the cluster in which your pods run: with Cluster API, give it the kubeconfig of the child
    cluster. It needs only the role 5spot-borrower, and names no host and no owner.

    The figures include what other pods use. An owner can take a host back at any time.

    Exit status: 1 if the pool cannot be read, else 0. A stale pool says so, and does not change it.
    """
    pool, now = asyncio.run(_read(cluster))

    def time_text(at: datetime) -> str:
        if abs(at.year - now.year) > 1:  # near the year 9999, a conversion would overflow
            return f"{at:%d %b %Y}"
        return f"{at.astimezone(zone(display_tz) if display_tz else None):%a %d %b %Y %H:%M %Z}"

    if output == "json":
        echo_json({"stale": pool.is_stale(now), **encode(pool)})
    else:
        click.echo("\n".join(summary_lines(pool, time_text, now)))


async def _read(cluster: ClusterAccess) -> tuple[Pool, datetime]:
    async with cluster.open() as connection:
        gateway = connection.gateway
        try:
            config_map = await gateway.get(CONFIG_MAPS, SYSTEM_NAMESPACE, POOL_CONFIG_MAP)
        except NotFound as error:
            raise click.ClickException(
                f"{gateway.label} has no pool: {_CONFIG_MAP} does not exist. Use the context of the cluster "
                "in which your pods run. If hosts are lent to this one, "
                "ask an administrator to run `5spot doctor`"
            ) from error
        now = await connection.now()
    try:
        return read_pool(config_map.get("data") or {}), now
    except InvalidSpec as error:
        raise click.ClickException(
            f"{_CONFIG_MAP} is damaged: {error}. "
            "If this lasts, ask an administrator whether the controller runs"
        ) from error
