"""`5spot-agent install` and `uninstall`: the agent as a systemd service of a host."""

import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final

import click

from fivespot.adapters.node import installer, service
from fivespot.adapters.node.files import exists, read_file
from fivespot.adapters.node.weights import OWNER_FIRST_STATE_FOLDER
from fivespot.adapters.options import is_given, setting
from fivespot.agent.commands import run
from fivespot.agent.commands.ask_service import ask_service
from fivespot.agent.commands.install.hidden_files import hidden_file_problem
from fivespot.agent.commands.install.host_upkeep import maintain_host_services
from fivespot.agent.commands.options import config_option, while_labelled
from fivespot.agent.commands.pack import own_file
from fivespot.agent.commands.program_option import config_of_programs
from fivespot.agent.config.file import parse_armed, read
from fivespot.agent.config.node_list import read_copy
from fivespot.core.agent.config.commands import installed_file
from fivespot.core.agent.config.errors import UnusableConfig
from fivespot.core.agent.config.file import AgentConfig, parse
from fivespot.core.agent.config.mistakes import config_mistakes, prefix_note
from fivespot.core.agent.config.node_list import COPY_PATH
from fivespot.core.agent.install.installation import (
    OPTIONS_PASSED_TO_RUN,
    Given,
    Installation,
    foreign_program_warning,
    installed,
    lost_setting_texts,
    next_installation,
    option_words,
)
from fivespot.core.agent.install.units import agent_unit, owner_first_unit, proxy_file
from fivespot.core.errors import FivespotError
from fivespot.core.kubernetes.distributions import KUBELET_KUBECONFIGS, SYSTEMD_DISTRIBUTIONS_TEXT
from fivespot.core.protocol.features import FLAG_TRIGGERS, Trigger

_SERVICE_TIMEOUT: Final = 5.0
"""Seconds for the new service to read its Node."""

_host_root = setting(
    "--host-root",
    type=click.Path(exists=True, file_okay=False),
    default="/",
    metavar="DIR",
    help="Root folder of the host. In a pod with hostPID, write /proc/1/root.",
)


_SERVICE_OPTIONS: Final = [
    it for it in run.command.params if it.opts[0].removeprefix("--") in OPTIONS_PASSED_TO_RUN
]


def _trigger_options(command: Callable[..., None]) -> Callable[..., None]:
    for trigger in FLAG_TRIGGERS:
        text = f"{trigger.event.capitalize()} takes the machine back, as with reclaim.{trigger.field}."
        command = click.option(trigger.option, is_flag=True, help=f"{text} Writes {service.CONFIG_PATH}.")(
            command
        )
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
    f"Writes {service.CONFIG_PATH}.",
)
@_trigger_options
@click.option(
    "--kubeconfig",
    type=click.Path(readable=False),
    metavar="FILE",
    help=f"Path of the kubelet's kubeconfig on the host.  [default: that of {SYSTEMD_DISTRIBUTIONS_TEXT}]",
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
    help="Always give the owner's processes precedence over pods, or never.  "
    "[default: while the Node's ScheduledMachine has a list or a trigger, unless its ownerFirst is false]",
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
    need not be in a cluster: the service waits for each join. If it cannot use its Node, this warns.

    A second service gives the owner's processes precedence over pods. If that one does not start, this warns
    and keeps the agent.

    To update or repair it, run the command again. It keeps each installed setting that you do not give;
    `uninstall` removes them. --program replaces all programs, and --config the whole list, with its triggers.

    If it fails, nothing changes, with one exception: a first installation with --host-root on a host without
    Python exits with 1 and leaves its files. That service starts when the host gets a Python.

    The service gets the options that `run` has, too. With --from-cluster or --while-labelled, it also gets
    HTTPS_PROXY, HTTP_PROXY and NO_PROXY.
    """
    if passed_on["detector"] == "pyroute2":
        raise click.UsageError("--detector is pyroute2, which the installed agent lacks; write netlink")
    # Take the trigger flags out of `passed_on`. The rest are options for the service's `run` command.
    triggers = tuple([trigger for trigger in FLAG_TRIGGERS if passed_on.pop(trigger.key)])
    flags = _service_options(passed_on)
    generated_config = _config_from_flags(programs, triggers, from_cluster=from_cluster)
    if kubeconfig and not Path(kubeconfig).is_absolute():
        raise click.UsageError(f"--kubeconfig is {kubeconfig}; write the whole path on the host, from /")
    if from_cluster:
        if not node_name:
            raise click.UsageError("--from-cluster needs --node-name or $NODE_NAME")
        if owner_first is not None:
            raise click.UsageError(
                "with --from-cluster, set spec.reclaim.ownerFirst instead of --owner-first"
            )
        maintain_host_services(host_root, kubeconfig, node_name, option_words(flags))
        return
    text = generated_config or (read(config) if is_given("config") else None)
    options = dict(flags)
    if kubeconfig:
        options["kubeconfig"] = kubeconfig
    if node_name:
        options["node-name"] = node_name
    if while_labelled:
        options["while-labelled"] = ""
    # `config` is the default path unless --config was given. That file is only a fallback for `text`.
    given = Given(
        text=text,
        is_generated=bool(generated_config),
        default_text=read(config) if text is None and os.path.lexists(config) else None,
        owner_first=owner_first,
        options=options,
        # Pass the proxy variables on only from the DaemonSet's pod (--while-labelled), not from a shell.
        proxy=os.fsencode(proxy_file(os.environ) if while_labelled else ""),
    )
    _install_on_host(host_root, given, config, while_labelled=while_labelled)
    for note in filter(None, map(prefix_note, programs)):
        click.echo(f"Note: {note}", err=True)


def _install_on_host(host_root: str, given: Given, config_path: str, *, while_labelled: bool) -> None:
    """`config_path` names the configuration file in error messages."""
    program = own_file()  # read the agent's executable before the root folder changes
    with _on_host(host_root):
        installed_config = read_file(service.CONFIG_PATH)
        old = installed(
            service.installed_unit("/"),
            file=installed_config,
            last_list=read_copy(Path(COPY_PATH)).encode(),
            owner_first_unit=(read_file(service.OWNER_FIRST_UNIT) or b"").decode(errors="replace"),
            proxy=read_file(service.PROXY_FILE_PATH) or b"",
        )
        new = next_installation(old, given, installed_config)
        mistakes = config_mistakes(parse_armed(new.text, config_path)) if new.text is not None else []
        foreign_program = foreign_program_warning(read_file(service.PROGRAM_PATH))
        _install(new, program, may_wait=host_root != "/")
    # With --while-labelled, the DaemonSet's pod installs what the spec says, so a lost setting is intended.
    lost_settings = lost_setting_texts(old, new) if old and not while_labelled else ()
    for warning in filter(None, (*lost_settings, foreign_program, *mistakes)):
        click.echo(f"Warning: {warning}", err=True)


def _install(new: Installation, program: bytes, *, may_wait: bool) -> None:
    """Check the host, install the services, and print what runs now.

    If the service needs a Python that the host lacks, raise FivespotError. With `may_wait`, a first
    installation then keeps its files, so that the service starts when the host gets a Python.
    """
    # `agent_unit` has separate parameters for the three options that are taken out of `flags` here.
    flags = {name: value for name, value in new.options.items() if name != "while-labelled"}
    kubeconfig = flags.pop("kubeconfig", "")
    node_name = flags.pop("node-name", "")
    kubeconfigs = (kubeconfig,) if kubeconfig else KUBELET_KUBECONFIGS
    existing_kubeconfig = next((path for path in kubeconfigs if exists(path)), "")
    no_kubeconfig_text = f"this host has no kubeconfig at {' or '.join(kubeconfigs)}"
    is_installed_by_pod = new.is_installed_by_pod
    if is_installed_by_pod and not existing_kubeconfig:
        raise FivespotError(f"{no_kubeconfig_text}; name the kubelet's kubeconfig with --kubeconfig")
    _check_files_visible([existing_kubeconfig] if existing_kubeconfig else kubeconfigs, new.text)
    _check_program_folder()
    unit = agent_unit(
        kubeconfig=kubeconfig,
        node_name=node_name,
        leaves_with=existing_kubeconfig if is_installed_by_pod else "",
        flags=option_words(flags),
        proxy=bool(new.proxy),
        follows=new.text is None,
        # The pod always repeats its choice, and a change of this unit would restart the agent.
        declines_owner_first=new.owner_first is False and not is_installed_by_pod,
    )
    try:
        wait_reason, owner_first_problem = installer.install(
            program,
            new.text,
            unit,
            owner_first_unit=owner_first_unit(choice=new.owner_first),
            proxy=new.proxy,
            may_wait=may_wait,
        )
    except KeyboardInterrupt:
        click.echo("\nThe services and their files are as before.", err=True, nl=False)
        raise
    if wait_reason:
        raise FivespotError(
            f"{service.UNIT_NAME} is installed, but starts only when it finds a Python: {wait_reason}. "
            "Its files stay; `uninstall` with the same --host-root removes them"
        )
    _print_running_services(new, owner_first_problem)
    if not existing_kubeconfig:
        click.echo(f"the agent waits for the next join: {no_kubeconfig_text}")
    elif not (health := ask_service(unit, _SERVICE_TIMEOUT)).is_normal:
        click.echo(f"Warning: {health.text}", err=True)


def _check_files_visible(kubeconfigs: Sequence[str], config_text: bytes | None) -> None:
    """If a drop-in of the unit changes the service's file access, the file may be visible, so only warn."""
    if problem := hidden_file_problem(kubeconfigs, config_text):
        if not service.drop_in_changes_file_access():
            raise FivespotError(f"{problem}. Nothing was changed")
        click.echo(f"Warning: unless a drop-in of the unit allows it, {problem}", err=True)


def _check_program_folder() -> None:
    if folder := installer.unsafe_program_folder():
        raise FivespotError(
            f"a user other than root can replace {service.PROGRAM_PATH} through {folder}; "
            f"run `chown root {folder}` and `chmod go-w {folder}`. Nothing was changed"
        )


def _print_running_services(new: Installation, owner_first_problem: str) -> None:
    follows_machine = new.text is None
    source = (
        "its ScheduledMachine names; `5spot-agent status` shows the list"
        if follows_machine
        else f"{service.CONFIG_PATH} names"
    )
    click.echo(f"{service.UNIT_NAME} runs, and looks for what {source}")
    if owner_first_problem:
        click.echo(
            f"Warning: {owner_first_problem}. The host is still lent, but pods can take the owner's memory "
            "and processor; remove the cause, and run `install` again",
            err=True,
        )
    elif new.owner_first is not False:
        when = "" if new.owner_first else " while the ScheduledMachine wants that"
        click.echo(
            f"{service.OWNER_FIRST_UNIT.name} runs, "
            f"and gives the owner's processes precedence over pods{when}"
        )


@click.command("uninstall", short_help="Remove the services, and undo their changes.")
@_host_root
def uninstall_command(host_root: str) -> None:
    """Stop the agent's services, restore weights and limits, and delete their files."""
    with _on_host(host_root):
        installer.uninstall()
    click.echo(f"{service.UNIT_NAME} and its files are gone")
    if os.path.exists(OWNER_FIRST_STATE_FOLDER):
        click.echo(
            (
                f"some settings were not restored: {OWNER_FIRST_STATE_FOLDER} has their values; "
                "a reboot restores them"
            ),
            err=True,
        )


def _config_from_flags(
    programs: Sequence[str], triggers: tuple[Trigger, ...], *, from_cluster: bool
) -> bytes:
    """Return the `reclaim.toml` that --program and flags such as --on-unlock describe; empty without them."""
    if not (programs or triggers):
        return b""
    flag = "--program" if programs else triggers[0].option
    if from_cluster or is_given("config"):
        other = "--from-cluster" if from_cluster else "--config"
        raise click.UsageError(f"{flag} and {other} both say what the agent looks for; give only one")
    text = installed_file(config_of_programs(programs, AgentConfig(triggers=triggers)))
    try:
        parse_armed(text, path=flag)  # only to validate the text; errors name the flag instead of a file
    except UnusableConfig as error:
        raise click.UsageError(str(error)) from None
    return text


def _service_options(values: dict[str, Any]) -> dict[str, str]:
    """Return the options of `install` that the service's `run` gets, by name. A flag has an empty value.

    Only those that a flag or a variable has set are returned, so that a default replaces no installed option.
    """
    options = {}
    for name, value in values.items():
        if value is not False and is_given(name):
            options[name.replace("_", "-")] = "" if value is True else str(value)
    return options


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
    # Parse a dummy configuration, only to load the codec that parsing needs. Python imports a codec at its
    # first use, and cannot find its modules after the chroot.
    parse(installed_file(AgentConfig()))
    os.chroot(root)
    os.chdir("/")
    service.require_systemd()
    try:
        yield
    except OSError as error:
        raise FivespotError(installer.file_problem(error)) from None
