"""Compares the options of `5spot-agent check` with those of the installed service, whose `unit` is a text."""

import os
from contextlib import closing, suppress

import attrs

from fivespot.adapters.node.detector import Choice
from fivespot.adapters.options import is_given
from fivespot.agent.commands.options import Options
from fivespot.agent.kube.access import NoAccess, kubelet_kubeconfig
from fivespot.core.agent.config.file import DEFAULT_PATH
from fivespot.core.agent.install.installation import kept_options
from fivespot.core.agent.install.units import follows_node, options_in


def is_about_service(given: Options, unit: str) -> bool:
    """Whether our unit is installed, and no option names another kubeconfig, Node or list than it has."""
    installed = options_in(unit)
    if installed is None:
        return False
    kubeconfig = installed.get("kubeconfig") or kubelet_kubeconfig()
    config = "" if follows_node(unit) else installed.get("config", DEFAULT_PATH)
    if given.kubeconfig and not _is_same_path(given.kubeconfig, kubeconfig):
        return False
    if is_given("config") and not _is_same_path(given.config, config):
        return False
    service = attrs.evolve(given, kubeconfig=kubeconfig, node_name=installed.get("node-name"))
    return not given.node_name or given.node_name == _node_name(service)


def _is_same_path(given: str, installed: str) -> bool:
    return bool(installed) and os.path.realpath(given) == os.path.realpath(installed)


def _node_name(options: Options) -> str:
    with closing(options.client()) as client, suppress(NoAccess):
        client.current_name()
    return client.name


def as_installed(options: Options, unit: str) -> Options:
    """Return `options`, with each option that the user has not given taken from the installed agent."""
    given = [name.replace("_", "-") for name in attrs.fields_dict(Options) if is_given(name)]
    if os.environ.get("KUBECONFIG"):
        given.append("kubeconfig")
    from_unit = kept_options(options_in(unit) or {}, given)
    return attrs.evolve(
        options,
        from_node=options.from_node or (follows_node(unit) and "config" not in given),
        kubeconfig=from_unit.get("kubeconfig", options.kubeconfig),
        node_name=from_unit.get("node-name", options.node_name),
        skip_host_id_check=options.skip_host_id_check or "skip-host-id-check" in from_unit,
        detector=next(
            (choice for choice in Choice if choice.value == from_unit.get("detector")), options.detector
        ),
        poll=options.poll or "poll" in from_unit,
        load_cgroups=from_unit.get("load-cgroups", options.load_cgroups),
    )
