"""`5spot-agent install` and `uninstall`: the agent as a systemd service of a host."""

import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final

import click

from fivespot.adapters.node import installer, service
from fivespot.adapters.node.files import read_file
from fivespot.adapters.node.weights import STATE
from fivespot.adapters.options import is_given, setting
from fivespot.agent.commands import run
from fivespot.agent.commands.install.hidden_files import hidden_file_problem
from fivespot.agent.commands.install.host_upkeep import manage
from fivespot.agent.commands.options import config_option, while_labelled
from fivespot.agent.commands.pack import IS_STATIC, own_file
from fivespot.agent.config.file import parse_armed, read
from fivespot.agent.config.node_list import read_copy
from fivespot.core.agent.config.commands import Destination, config_from, installed_file, origins
from fivespot.core.agent.config.errors import UnusableConfig
from fivespot.core.agent.config.file import AgentConfig, parse
from fivespot.core.agent.config.mistakes import config_mistakes
from fivespot.core.agent.config.node_list import COPY_PATH
from fivespot.core.agent.install.installation import (
    PASSED_ON,
    Given,
    Installation,
    foreign_program_warning,
    installed,
    losses,
    next_installation,
    option_words,
)
from fivespot.core.agent.install.units import agent_unit, proxy_file
from fivespot.core.distributions import KUBELET_KUBECONFIGS, WITH_SYSTEMD
from fivespot.core.errors import FivespotError
from fivespot.core.protocol.features import FLAG_TRIGGERS, Trigger

_host_root = setting(
    "--host-root",
    type=click.Path(exists=True, file_okay=False),
    default="/",
    metavar="DIR",
    help="Root folder of the host. In a pod with hostPID, write /proc/1/root.",
)


_SERVICE_OPTIONS: Final = [it for it in run.command.params if it.opts[0].removeprefix("--") in PASSED_ON]


def _trigger_options(command: Callable[..., None]) -> Callable[..., None]:
    """Add a flag to `install` for each trigger that an installation can turn on, such as --on-unlock."""
    for it in FLAG_TRIGGERS:
        text = f"{it.event.capitalize()} takes the machine back, as with reclaim.{it.field}."
        command = click.option(it.option, is_flag=True, help=f"{text} Writes {service.CONFIG}.")(command)
    return command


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
@_trigger_options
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
    from_cluster: bool,
    owner_first: bool | None,
    while_labelled: bool,
    **passed_on: Any,
) -> None:
    """Install this agent as a systemd service, and start it.

    Without --program, --on-unlock or a configuration file, the agent follows its ScheduledMachine. The host
    need not be in a cluster: the service waits for each join.

    To update or repair it, run the command again. Without --program, --on-unlock and --config, it keeps
    the installed settings. With one of them, it replaces all settings, and names those that it removes.

    If it fails, nothing changes, with one exception: a first installation with --host-root on a host without
    Python exits with 1 and leaves its files. That service starts when the host gets a Python.

    The service gets the options that `run` has, too. With --from-cluster or --while-labelled, it also gets
    HTTPS_PROXY, HTTP_PROXY and NO_PROXY.
    """
    if passed_on["detector"] == "pyroute2":
        raise click.UsageError("--detector is pyroute2, which the installed agent lacks; write netlink")
    triggers = tuple([it for it in FLAG_TRIGGERS if passed_on.pop(it.key)])
    flags = _service_options(passed_on)
    written = _file_for(programs, triggers, from_cluster=from_cluster)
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
    text = written or (read(config) if is_given("config") else None)
    options = flags | {name: it for name, it in (("kubeconfig", kubeconfig), ("node-name", node_name)) if it}
    given = Given(
        text=text,
        is_generated=bool(written),
        default_text=read(config) if text is None and os.path.lexists(config) else None,
        owner_first=owner_first,
        options=options | ({"while-labelled": ""} if while_labelled else {}),
        # The proxy of an administrator's shell is not meant for the service.
        proxy=os.fsencode(proxy_file(os.environ) if while_labelled else ""),
    )
    program = own_file()
    with _on_host(host_root):
        file = read_file(service.CONFIG)
        old = installed(
            service.installed_unit("/"),
            file=file,
            last_list=read_copy(Path(COPY_PATH)).encode(),
            owner_first=service.OWNER_FIRST_UNIT.exists(),
            proxy=read_file(service.PROXY) or b"",
        )
        new = next_installation(old, given, file)
        doubts = config_mistakes(parse_armed(new.text, config)) if new.text is not None else []
        foreign = foreign_program_warning(read_file(service.PROGRAM))
        _install(new, program, may_wait=host_root != "/")
    # The pod's changes are those of the spec.
    for warning in filter(
        None, (*(losses(old, new) if old and not while_labelled else ()), foreign, *doubts)
    ):
        click.echo(f"Warning: {warning}", err=True)


def _install(new: Installation, program: bytes, *, may_wait: bool) -> None:
    """Check the host, install the services, and print what runs now.

    `program` is the content of the agent's executable. The checks refuse files that systemd would hide from
    the service, and a folder in which another user could replace the program. With `may_wait`, a first
    installation on a host without Python keeps its files, but still raises FivespotError.
    """
    flags = {name: value for name, value in new.options.items() if name != "while-labelled"}
    kubeconfig = flags.pop("kubeconfig", "")
    node_name = flags.pop("node-name", "")
    kubeconfigs = (kubeconfig,) if kubeconfig else KUBELET_KUBECONFIGS
    found = next((path for path in kubeconfigs if Path(path).exists()), "")
    missing = f"this host has no kubeconfig at {' or '.join(kubeconfigs)}"
    if new.is_the_pods and not found:
        raise FivespotError(f"{missing}; name the kubelet's kubeconfig with --kubeconfig")
    if problem := hidden_file_problem([found] if found else kubeconfigs, new.text):
        if not service.has_own_view():
            raise FivespotError(f"{problem}. Nothing was changed")
        click.echo(f"Warning: unless a drop-in of the unit allows it, {problem}", err=True)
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
        leaves_with=found if new.is_the_pods else "",
        flags=option_words(flags),
        proxy=bool(new.proxy),
        follows=new.text is None,
    )
    try:
        waits = installer.install(
            program, new.text, unit, owner_first=new.owner_first, proxy=new.proxy, may_wait=may_wait
        )
    except KeyboardInterrupt:
        click.echo("\nThe services and their files are as before.", err=True, nl=False)
        raise
    if waits:
        raise FivespotError(
            f"{service.UNIT_NAME} is installed, but starts only when it finds a Python: {waits}. "
            "Its files stay; `uninstall` with the same --host-root removes them"
        )
    source = (
        "its ScheduledMachine names; `5spot-agent status` shows the list"
        if new.text is None
        else f"{service.CONFIG} names"
    )
    click.echo(f"{service.UNIT_NAME} runs, and looks for what {source}")
    if new.owner_first:
        click.echo(
            f"{service.OWNER_FIRST_UNIT.name} runs, and gives the owner's processes precedence over pods"
        )
    if not found:
        click.echo(f"the agent waits for the next join: {missing}")


@click.command("uninstall", short_help="Remove the services, and undo their changes.")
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


def _file_for(programs: Sequence[str], triggers: tuple[Trigger, ...], *, from_cluster: bool) -> bytes:
    """Return the `reclaim.toml` that --program and flags such as --on-unlock describe; empty without them.

    Raise UsageError if an entry is invalid, or if --config or --from-cluster names another list.
    """
    if not (programs or triggers):
        return b""
    flag = "--program" if programs else triggers[0].option
    if from_cluster or is_given("config"):
        other = "--from-cluster" if from_cluster else "--config"
        raise click.UsageError(f"{flag} and {other} both say what the agent looks for; give only one")
    entries = origins(programs)
    for each in entries:
        if each.destination is Destination.NOWHERE:
            raise click.UsageError(f"--program {each.entry!r} {each.reason}")
    text = installed_file(config_from(entries, AgentConfig(triggers=triggers)))
    try:
        parse_armed(text, flag)
    except UnusableConfig as error:
        raise click.UsageError(str(error)) from None
    return text


def _service_options(values: dict[str, Any]) -> dict[str, str]:
    """Return the options of `install` that the service's `run` gets, by name. A flag has an empty value.

    Only those that a flag or a variable has set are returned, so that a default replaces no installed option.
    """
    return {
        name.replace("_", "-"): "" if value is True else str(value)
        for name, value in values.items()
        if value is not False and is_given(name)
    }


@contextmanager
def _on_host(root: str) -> Iterator[None]:
    """Permanently change this process's root folder to the host's, so that a pod can install on its host.

    Raise FivespotError without root or systemd. An OSError in the block becomes a FivespotError with a
    remedy.
    """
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
