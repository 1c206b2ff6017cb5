"""The options of long-running commands: their cluster, their log and their ports."""

import functools
import os
from collections.abc import Callable, Mapping
from typing import Any

import attrs
import click
from click.core import ParameterSource

from fivespot.adapters.options import F, setting, with_options
from fivespot.cli.shared.options.cluster import ClusterAccess, cluster_options
lazy from fivespot.adapters.telemetry.logs import Format

_METRICS_PORT = 8080
_HEALTH_PORT = 8081
_RUST_LEVELS = {
    "trace": "debug",
    "debug": "debug",
    "info": "info",
    "warn": "warning",
    "error": "error",
    "off": "error",
}


@attrs.frozen(kw_only=True)
class ProcessOptions:
    """The options of `process_options`.

    Attributes:
        metrics_port: the port that serves /metrics; None if it is not served.
        health_port: the port that serves /healthz and /readyz; None if they are not served.
        bind_address: the address on which both ports listen.
    """

    cluster: ClusterAccess
    log_level: str
    log_format: Format
    metrics_port: int | None
    health_port: int | None
    bind_address: str


def process_options(command: F) -> F:
    """Add `--kubeconfig`, `--log-level`, `--metrics-port` and so on. The command gets them as `process`."""

    def port_option(flag: str, default: int, variable: str, url_paths: str) -> Callable[[F], F]:
        return setting(
            flag,
            type=click.IntRange(0, 65535),
            metavar="PORT",
            envvar=variable,
            callback=lambda _context, _option, given: _port(given, default),
            help=f"Serve {url_paths} on this port; 0 turns it off.  [default: {default} in a pod, else 0]",
        )

    options = (
        setting(
            "--log-level",
            type=click.Choice(["debug", "info", "warning", "error"]),
            default="info",
            envvar="FIVESPOT_LOG_LEVEL",
            callback=_or_rust_variable("RUST_LOG", _RUST_LEVELS),
            help="Lowest level of the messages to log on standard error.",
        ),
        setting(
            "--log-format",
            type=click.Choice(["auto", "text", "json"]),
            default="auto",
            envvar="FIVESPOT_LOG_FORMAT",
            callback=_or_rust_variable("RUST_LOG_FORMAT", {"json": "json", "text": "text"}),
            help="Format of the log; auto is text on a terminal, else JSON.",
        ),
        port_option("--metrics-port", _METRICS_PORT, "METRICS_PORT", "/metrics"),
        port_option("--health-port", _HEALTH_PORT, "HEALTH_PORT", "/healthz and /readyz"),
        setting(
            "--bind-address",
            metavar="ADDRESS",
            default="0.0.0.0",  # noqa: S104 - a kubelet and a Prometheus ask from outside
            envvar="FIVESPOT_BIND_ADDRESS",
            help="Address on which the metrics port and the health port listen.",
        ),
    )

    @functools.wraps(command)
    def gathered(**given: Any) -> Any:
        process = {field.name: given.pop(field.name) for field in attrs.fields(ProcessOptions)}
        return command(process=ProcessOptions(**process), **given)

    return with_options(gathered, cluster_options, *options)


def _or_rust_variable(
    variable: str, values: Mapping[str, str]
) -> Callable[[click.Context, click.Parameter, str], str]:
    """Return a click callback that takes an option's default from an environment variable of finos/5-spot.

    The variable has the syntax of RUST_LOG, such as `info,kube=warn`. Its entry for `five_spot` wins over the
    one without a module. `values` maps its values to ours. Unknown values are no error, because the variable
    may be meant for another program.
    """

    def choose(context: click.Context, option: click.Parameter, given: str) -> str:
        if context.get_parameter_source(option.name or "") is not ParameterSource.DEFAULT:
            return given
        by_module = {}
        for entry in os.environ.get(variable, "").lower().split(","):
            module, _, value = entry.strip().rpartition("=")
            if value in values:
                by_module[module] = values[value]
        return by_module.get("five_spot") or by_module.get("", given)

    return choose


def in_pod() -> bool:
    """Whether this process runs in a pod."""
    return "KUBERNETES_SERVICE_HOST" in os.environ


def _port(given: int | None, in_a_pod: int) -> int | None:
    """Return the port to listen on, or None to serve nothing.

    The default applies only in a pod: elsewhere, two processes could want the same port.
    """
    if given is None:
        return in_a_pod if in_pod() else None
    return given or None
