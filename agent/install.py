"""`5spot-agent install` and `uninstall`: the agent as a systemd service of a host."""

import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final

import click

from fivespot.adapters.node import installer, service
from fivespot.adapters.node.files import read_file
from fivespot.adapters.node.weights import STATE
from fivespot.adapters.options import setting
from fivespot.agent import run
from fivespot.agent.host_upkeep import manage
from fivespot.agent.options import config_option, while_labelled
from fivespot.agent.pack import IS_STATIC, own_file
from fivespot.agent.settings import UnusableConfig, parse_armed, read
from fivespot.core.agent.commands import Destination, config_from, installed_file, is_installed_file, origins
from fivespot.core.agent.config import AgentConfig, InvalidConfig, parse
from fivespot.core.agent.installation import Installation, losses, option_words
from fivespot.core.agent.node_list import follows_node
from fivespot.core.agent.units import agent_unit, options_in, proxy_file
from fivespot.core.distributions import KUBELET_KUBECONFIGS, WITH_SYSTEMD
from fivespot.core.errors import FivespotError

_host_root = setting(
    "--host-root",
    type=click.Path(exists=True, file_okay=False),
    default="/",
    metavar="DIR",
    help="Root folder of the host. In a pod with hostPID, write /proc/1/root.",
)


_PASSED_ON: Final = ("skip_host_id_check", "detector", "poll", "metrics_port", "bind_address", "log_format")
_KEPT: Final = {"kubeconfig", "node-name", *(name.replace("_", "-") for name in _PASSED_ON)}
_SERVICE_OPTIONS: Final = [option for option in run.command.params if option.name in _PASSED_ON]


@click.command("install", params=[*_SERVICE_OPTIONS])
@_host_root
@config_option
@click.option(
    "--program",
    "programs",
    multiple=True,
    metavar="NAME",
    help="A program that takes the machine back, as in killIfCommands; may be repeated. "
    f"Writes {service.CONFIG}.",
)
@click.option(
    "--on-unlock",
    is_flag=True,
    help=f"An unlock or a login takes the machine back, as with reclaim.onUnlock. Writes {service.CONFIG}.",
)
@click.option(
    "--kubeconfig",
    type=click.Path(readable=False),
    metavar="FILE",
    help=f"Path of the kubelet's kubeconfig on the host.  [default: that of {WITH_SYSTEMD}]",
)
@setting(
    "--node-name",
    envvar="NODE_NAME",
    metavar="NAME",
    help="Name of the host's Node.  [default: the name in the kubelet's certificate, else the host name]",
)
@click.option(
    "--from-cluster",
    is_flag=True,
    help="Read the configuration from the ConfigMap that the controller writes for this Node, "
    "and update the service after each change.",
)
@click.option(
    "--owner-first/--no-owner-first",
    default=None,
    help="Also install the service that gives the owner's processes precedence over pods, or remove it.",
)
@while_labelled
def install_command(
    host_root: str,
    config: str,
    kubeconfig: str | None,
    node_name: str | None,
    *,
    programs: Sequence[str],
    on_unlock: bool,
    from_cluster: bool,
    owner_first: bool | None,
    while_labelled: bool,
    **passed_on: Any,
) -> None:
    """Install this agent as a systemd service, and start it.

    Without --program, --on-unlock or a configuration file, the agent follows its ScheduledMachine. The host
    need not be in a cluster: the service waits for each join.

    To update or repair it, run the command again. If that fails, nothing changes. Without --program,
    --on-unlock and --config, it keeps the installed settings. With one of them, it replaces all settings,
    and names those that it removes.

    The service gets the options that `run` has, too. With --from-cluster or --while-labelled, it also gets
    HTTPS_PROXY, HTTP_PROXY and NO_PROXY.
    """
    if passed_on["detector"] == "pyroute2":
        raise click.UsageError("--detector is pyroute2, which the installed agent lacks; write netlink")
    flags = _service_options(passed_on)
    written = _file_for(programs, on_unlock=on_unlock, from_cluster=from_cluster)
    if kubeconfig and not Path(kubeconfig).is_absolute():
        raise click.UsageError(f"--kubeconfig is {kubeconfig}; write the whole path on the host, from /")
    if from_cluster:
        if not node_name:
            raise click.UsageError("--from-cluster needs --node-name or $NODE_NAME")
        if owner_first is not None:
            raise click.UsageError(
                "with --from-cluster, set spec.reclaim.ownerFirst instead of --owner-first"
            )
        manage(host_root, kubeconfig, node_name, option_words(flags))
        return
    replaces = bool(written) or _is_given("config")
    text = written or (read(config) if replaces or os.path.lexists(config) else None)
    program = own_file()
    # The proxy of an administrator's shell is not meant for the service.
    proxy = os.fsencode(proxy_file(os.environ) if while_labelled else "")
    options = flags | {name: it for name, it in (("kubeconfig", kubeconfig), ("node-name", node_name)) if it}
    with _on_host(host_root):
        present, old = read_file(service.CONFIG), _installed()
        if written and present and not is_installed_file(present):
            raise FivespotError(
                f"{service.CONFIG} was edited, or not written by --program, so nothing was changed; "
                "delete it, or edit it and run `install` without --program and --on-unlock"
            )
        text = present if text is None else text
        if old and not replaces:
            options = {name: value for name, value in old.options.items() if name in _KEPT} | options
            owner_first = old.owner_first if owner_first is None else owner_first
            proxy = proxy or read_file(service.PROXY) or b""
        new = Installation(
            config=None if text is None else parse_armed(text, config),
            owner_first=bool(owner_first),
            options=options,
        )
        _install(new, program, text, proxy, while_labelled=while_labelled, may_wait=host_root != "/")
    # The pod's changes are those of the spec.
    for loss in losses(old, new) if old and not while_labelled else ():
        click.echo(f"Warning: {loss}", err=True)


def _installed() -> Installation | None:
    """Return the installation that this host has."""
    unit = service.installed_unit("/")
    options = options_in(unit)
    if options is None and not service.OWNER_FIRST_UNIT.exists():
        return None
    options = options or {}
    try:
        config = None if follows_node(unit) else parse(read_file(service.CONFIG) or b"")
    except InvalidConfig:
        config = AgentConfig()
    return Installation(
        config=config,
        owner_first=service.OWNER_FIRST_UNIT.exists(),
        options={name: value for name, value in options.items() if name not in {"from-node", "while-exists"}},
    )


def _install(
    new: Installation,
    program: bytes,
    text: bytes | None,
    proxy: bytes,
    *,
    while_labelled: bool,
    may_wait: bool,
) -> None:
    """Change the host, and say what runs now."""
    flags = dict(new.options)
    kubeconfig, node_name = flags.pop("kubeconfig", ""), flags.pop("node-name", "")
    kubeconfigs = (kubeconfig,) if kubeconfig else KUBELET_KUBECONFIGS
    found = next((path for path in kubeconfigs if Path(path).exists()), "")
    missing = f"this host has no kubeconfig at {' or '.join(kubeconfigs)}"
    if while_labelled and not found:
        raise FivespotError(f"{missing}; name the kubelet's kubeconfig with --kubeconfig")
    if folder := installer.open_folder():
        problem = (
            f"a user other than root can replace {service.PROGRAM} through {folder}; "
            f"run `chown root {folder}` and `chmod go-w {folder}`"
        )
        # Released static files install there, and an upgrade must not leave such a host without an agent.
        if not IS_STATIC:
            raise FivespotError(f"{problem}. Nothing was changed")
        click.echo(f"Warning: {problem}", err=True)
    unit = agent_unit(
        kubeconfig=kubeconfig,
        node_name=node_name,
        leaves_with=found if while_labelled else "",
        flags=option_words(flags),
        proxy=bool(proxy),
        follows=text is None,
    )
    try:
        waits = installer.install(
            program, text, unit, owner_first=new.owner_first, proxy=proxy, may_wait=may_wait
        )
    except KeyboardInterrupt:
        click.echo("\nThe services and their files are as before.", err=True, nl=False)
        raise
    if waits:
        raise FivespotError(
            f"{service.UNIT_NAME} is installed, but starts only when it finds a Python: {waits}"
        )
    source = (
        "its ScheduledMachine names; `5spot-agent status` shows the list"
        if text is None
        else f"{service.CONFIG} names"
    )
    click.echo(f"{service.UNIT_NAME} runs, and looks for what {source}")
    if new.owner_first:
        click.echo(
            f"{service.OWNER_FIRST_UNIT.name} runs, and gives the owner's processes precedence over pods"
        )
    if not found:
        click.echo(f"the agent waits for the next join: {missing}")


@click.command("uninstall")
@_host_root
def uninstall_command(host_root: str) -> None:
    """Stop the agent's services, restore weights and limits, and delete their files."""
    with _on_host(host_root):
        installer.uninstall()
    click.echo(f"{service.UNIT_NAME} and its files are gone")
    if STATE.exists():
        click.echo(
            f"some settings were not restored: {STATE} has their values; a reboot restores them", err=True
        )


def _file_for(programs: Sequence[str], *, on_unlock: bool, from_cluster: bool) -> bytes:
    """Return the configuration that --program and --on-unlock describe; empty without them."""
    if not (programs or on_unlock):
        return b""
    flag = "--program" if programs else "--on-unlock"
    if from_cluster or _is_given("config"):
        other = "--from-cluster" if from_cluster else "--config"
        raise click.UsageError(f"{flag} and {other} both say what the agent looks for; give only one")
    entries = origins(programs)
    for each in entries:
        if each.destination is Destination.NOWHERE:
            raise click.UsageError(f"--program {each.entry!r} {each.reason}")
    text = installed_file(config_from(entries, AgentConfig(on_unlock=on_unlock)))
    try:
        parse_armed(text, flag)
    except UnusableConfig as error:
        raise click.UsageError(str(error)) from None
    return text


def _service_options(values: dict[str, Any]) -> dict[str, str]:
    """Return the options for `run` that a flag or a variable has set."""
    return {
        name.replace("_", "-"): "" if value is True else str(value)
        for name, value in values.items()
        if value is not False and _is_given(name)
    }


def _is_given(name: str) -> bool:
    return click.get_current_context().get_parameter_source(name) is not click.core.ParameterSource.DEFAULT


@contextmanager
def _on_host(root: str) -> Iterator[None]:
    """Change this process's root folder to the host's. If the host refuses a write, name the remedy."""
    if os.geteuid() != 0:
        raise FivespotError(
            "only root can change the services of this host; use sudo, with the whole path of this program"
        )
    # Python imports a codec at its first use, and finds none of its modules in another root.
    parse(installed_file(AgentConfig()))
    os.chroot(root)
    os.chdir("/")
    service.require_systemd()
    try:
        yield
    except OSError as error:
        raise FivespotError(installer.file_problem(error)) from None
