"""The options that `run` and `check` share, and the objects that they configure."""

import functools
from collections.abc import Callable
from typing import Any

import attrs
import click

from fivespot.adapters.node.detector import Choice
from fivespot.adapters.node.files import is_missing
from fivespot.adapters.node.host import host_identity
from fivespot.adapters.node.procfs import Procfs
from fivespot.adapters.options import is_given, setting, with_options
from fivespot.agent.kube.access import Access, find_access
from fivespot.agent.kube.client import NodeClient
from fivespot.core.agent.config.errors import NothingToMatch
from fivespot.core.agent.config.file import DEFAULT_PATH
from fivespot.core.agent.config.node_list import FLAG, SOURCE
from fivespot.core.agent.node import HostIdentity
from fivespot.core.agent.owner.load import LOAD_GROUPS
from fivespot.core.names import AGENT_LABEL, AGENT_LABEL_VALUE

_LOAD_GROUPS = ", ".join(LOAD_GROUPS)

proc_root_option = setting(
    "--proc-root",
    envvar="RECLAIM_PROC_ROOT",
    type=click.Path(exists=True, file_okay=False),
    default="/proc",
    metavar="DIR",
    help="Folder from which the agent reads the processes.",
)


@attrs.frozen(kw_only=True)
class Options:
    """The values of the options."""

    config: str
    from_node: bool
    kubeconfig: str | None
    node_name: str | None
    skip_host_id_check: bool
    detector: Choice = attrs.field(converter=Choice)
    poll: bool
    proc_root: str
    load_cgroups: str = _LOAD_GROUPS

    @property
    def detector_choice(self) -> Choice:
        """How the agent notices new programs: the value of --detector, unless --poll is given."""
        return Choice.POLL if self.poll else self.detector

    @property
    def procfs(self) -> Procfs:
        """The reader of this host's processes."""
        return Procfs(self.proc_root)

    def require_list(self) -> None:
        """Raise NothingToMatch if no option names a list, and the default file is missing."""
        if not (self.from_node or is_given("config")) and is_missing(self.config):
            raise NothingToMatch(
                f"there is no configuration at {self.config}; add {FLAG} to follow {SOURCE}. "
                "To replace its killIfCommands instead, write a list there, or name one with --config"
            )

    def access(self) -> Access:
        """Read the credentials for the API server."""
        return find_access(self.kubeconfig)

    def client(self) -> NodeClient:
        """Return a client for the Node of this host."""
        return NodeClient(self.node_name, self.access)

    def host(self) -> HostIdentity | None:
        """Return the identity that the Node has to match; None if the check is off."""
        return None if self.skip_host_id_check else host_identity(self.proc_root)


def shared_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add the options that `run` and `check` share to a click command, which gets them as one `options`."""

    @functools.wraps(command)
    def wrapped(**given: Any) -> Any:
        options = Options(**{name: given.pop(name) for name in attrs.fields_dict(Options)})
        if options.from_node and is_given("config"):
            raise click.UsageError(f"{FLAG} and --config both say what the agent looks for; give only one")
        return command(options=options, **given)

    return with_options(wrapped, *_OPTIONS)


while_labelled = click.option(
    "--while-labelled",
    is_flag=True,
    help=f"Stop and remove the service when the Node loses the label {AGENT_LABEL}={AGENT_LABEL_VALUE}, "
    "or when it is deleted and no kubelet or pod runs any more.",
)

config_option = setting(
    "--config",
    default=DEFAULT_PATH,
    type=click.Path(readable=False),
    metavar="FILE",
    help="File that names the programs to look for.",
)
_OPTIONS = (
    config_option,
    click.option(
        FLAG,
        is_flag=True,
        help="Instead of --config, use the list that the controller writes on the Node: that of its "
        "ScheduledMachine.",
    ),
    click.option(
        "--kubeconfig",
        type=click.Path(readable=False),
        metavar="FILE",
        help="Kubeconfig for the API server.  [default: $KUBECONFIG, else the pod's ServiceAccount, "
        "else the kubelet's kubeconfig]",
    ),
    setting(
        "--node-name",
        envvar="NODE_NAME",
        metavar="NAME",
        help="Name of this host's Node.  [default: the name in the kubelet's certificate, "
        "else the host name]",
    ),
    setting(
        "--skip-host-id-check",
        envvar="SKIP_HOST_ID_CHECK",
        is_flag=True,
        help="Do not compare the Node's machineID, systemUUID and bootID with the host's.",
    ),
    setting(
        "--detector",
        envvar="RECLAIM_DETECTOR",
        type=click.Choice([choice.value for choice in Choice]),
        default=Choice.AUTO.value,
        help="How the agent notices programs; auto is netlink if it works, else poll.",
    ),
    click.option("--poll", is_flag=True, help="The same as --detector poll."),
    proc_root_option,
    setting(
        "--load-cgroups",
        envvar="FIVESPOT_LOAD_CGROUPS",
        default=_LOAD_GROUPS,
        metavar="GROUPS",
        help="Control groups whose load counts for reclaim.onLoad, separated by commas; * is a wildcard.",
    ),
)
