"""Flags that are accepted, but hidden from `--help`."""

from typing import Final

import click

# What these flags permitted needs no permission any more.
yes_option: Final = click.option("--yes", "-y", is_flag=True, hidden=True, expose_value=False)
even_if_reverted_option: Final = click.option(
    "--even-if-reverted", is_flag=True, hidden=True, expose_value=False
)
allow_local_prometheus_option: Final = click.option(
    "--allow-local-prometheus",
    is_flag=True,
    envvar="FIVESPOT_ALLOW_LOCAL_PROMETHEUS",
    hidden=True,
    expose_value=False,
)
