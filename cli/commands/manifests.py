"""`5spot manifests`: the installation, for users who have only the package."""

import re
from datetime import timedelta
from typing import Any

import click

from fivespot.adapters.files.installation import shipped_objects
from fivespot.cli.shared.installation.rules.settings import configured, for_trial, with_grace_limit
from fivespot.cli.shared.installation.rules.systemd import for_systemd
from fivespot.cli.shared.options.groups import group_options
from fivespot.cli.shared.options.instants import SPAN
from fivespot.cli.shared.printing.output import echo_manifests, output_option
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.api.kinds import crd, kinds

_AGENT_FOLDERS = {"service": "node-agent", "pod": "node-agent-pod"}
_IMAGE = re.compile(
    r"""(([A-Za-z0-9.-]+|\[[0-9a-fA-F:]+\])(:[0-9]+)?/)?  # registry
        [a-z0-9]+(([./]|__?|-+)[a-z0-9]+)*                # repository
        (:\w[\w.-]{0,127})?                               # tag
        (@sha256:[a-f0-9]{64})?""",
    re.VERBOSE | re.ASCII,
)


@click.command("manifests")
@click.option(
    "--image",
    metavar="IMAGE",
    help="The image of 5-Spot in your registry, with a tag or a digest.  "
    "[default: none; required without --trial, --systemd, --borrower-role and --grace-limit]",
)
@click.option(
    "--trial",
    is_flag=True,
    help="Print only the CRDs, the namespace, the admission policies and the roles for people, "
    "for a controller in your terminal.  [default: no]",
)
@click.option(
    "--systemd",
    is_flag=True,
    help="Print no pods, but the permissions and a token for a controller on a server: "
    "see `5spot systemd`.  [default: no]",
)
@click.option(
    "--lend-nodes",
    is_flag=True,
    help="Add the permissions for machines with spec.node. "
    "The controller can then change every Node and delete every pod of its own cluster.  [default: no]",
)
@click.option(
    "--node-agent",
    type=click.Choice(list(_AGENT_FOLDERS)),
    help="Print the node agent instead, for a cluster that machines join. "
    "It runs as a systemd service of the host, or in a pod.  [default: no]",
)
@click.option(
    "--borrower-role",
    is_flag=True,
    help="Print only the namespace 5spot-system and the role 5spot-borrower, for a child cluster. "
    "Do not give this to `kubectl delete`: the node agents use that namespace.  [default: no]",
)
@click.option(
    "--grace-limit",
    type=SPAN,
    metavar="DURATION",
    help="Print only an optional admission policy, for a cluster whose pods run on lent hosts. It refuses "
    "new pods for these hosts with a longer grace period. 5m is the default of nodeDrainTimeout.  "
    "[default: no policy]",
)
@output_option("yaml", "json")
@group_options
def command(
    *,
    image: str | None,
    trial: bool,
    systemd: bool,
    lend_nodes: bool,
    node_agent: str | None,
    borrower_role: bool,
    grace_limit: timedelta | None,
    output: str,
    allowed: AllowedGroups,
) -> None:
    """Print the manifests that install 5-Spot, as YAML for `kubectl apply -f -`.

    They are for the management cluster: the CRDs, the controller and the providers, with their permissions
    and policies, and the roles for people. The command needs no cluster, no Helm and no copy of the
    repository.
    """
    installs = image is not None or trial or systemd or lend_nodes or node_agent
    if borrower_role:
        if installs or grace_limit is not None:
            raise click.UsageError(
                "--borrower-role prints no installation: run the command again for the rest"
            )
        echo_manifests(shipped_objects("borrower-role"), output)
        return
    if grace_limit is not None:
        if installs:
            raise click.UsageError("--grace-limit prints only its policy: run the command again for the rest")
        echo_manifests(
            with_grace_limit(shipped_objects("grace-limit"), int(grace_limit.total_seconds())), output
        )
        return
    if trial and (image is not None or lend_nodes or node_agent):
        message = "--trial prints no pods and no bindings: remove --image, --lend-nodes and --node-agent"
        raise click.UsageError(message)
    if systemd and (image is not None or trial or node_agent):
        raise click.UsageError("--systemd prints no pods: remove --image, --trial and --node-agent")
    if lend_nodes and node_agent:
        raise click.UsageError("--lend-nodes is for the controller: run the command again for --node-agent")
    if image is None and not (trial or systemd):
        raise click.MissingParameter(param_hint="'--image'", param_type="option")
    if image is not None and not _IMAGE.fullmatch(image):
        message = f"{image!r} is not the name of an image: write REGISTRY/NAME:TAG, with NAME in lower case"
        raise click.BadParameter(message, param_hint="'--image'")
    objects = _objects(allowed, node_agent, lend_nodes=lend_nodes)
    documents = [configured(each, image or "", allowed) for each in objects]
    if image is None:
        documents = for_trial(documents) if trial else for_systemd(documents)
    echo_manifests(documents, output)


def _objects(allowed: AllowedGroups, node_agent: str | None, *, lend_nodes: bool) -> list[dict[str, Any]]:
    if node_agent:
        return shipped_objects(_AGENT_FOLDERS[node_agent])
    objects = [*map(crd, kinds(allowed)), *shipped_objects("controller"), *shipped_objects("providers")]
    if lend_nodes:
        objects += shipped_objects("own-cluster")
    return objects + shipped_objects("roles")
