"""The cluster of the sandbox: an API server, with stand-ins for Cluster API and the hosts.

One server is the management cluster and every child cluster, so one kubeconfig shows everything.
"""

import asyncio
import json
import secrets
from collections.abc import AsyncIterator, Container, Iterable, Mapping
from contextlib import asynccontextmanager
from functools import partial
from typing import Any, Final

import attrs

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.cli.sandbox.apiserver.errors import Cause, Object
from fivespot.cli.sandbox.apiserver.handler import ADMIN
from fivespot.cli.sandbox.local_cluster.agents import Agents
from fivespot.cli.sandbox.local_cluster.clusterapi import ClusterApi
from fivespot.cli.sandbox.local_cluster.crds import CLUSTER_API, CONTRACT, crd
from fivespot.cli.sandbox.local_cluster.kubelets import Kubelets
from fivespot.cli.sandbox.local_cluster.server import SandboxServer
from fivespot.cli.sandbox.local_cluster.workloads import Workloads
from fivespot.core.api import kinds
from fivespot.core.api.admission import problems_of_document
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.errors import short_repr_for_message
from fivespot.core.library.fleet import DEFAULT_NAMESPACE
from fivespot.core.library.simulation.agents import SimulatedOwner
from fivespot.core.library.simulation.delays import Delays
from fivespot.core.names import LAST_APPLIED, group_of
from fivespot.core.ports import Clock

_OLDER_API_VERSIONS: Final = ("v1beta1",)
_KINDS_APPLIED_FIRST: Final = ("CustomResourceDefinition", "Namespace")


@attrs.define
class Cluster:
    """A running cluster: its API server, and the token of the administrator."""

    server: SandboxServer
    token: str = attrs.field(repr=False)

    @property
    def kubeconfig(self) -> str:
        """The administrator's kubeconfig."""
        return self.server.kubeconfig(self.token)

    def serve_kinds(self, documents: Iterable[Mapping[str, Any]], allowed: AllowedGroups) -> None:
        """Serve the kinds of 5-Spot and Cluster API, and the bootstrap and infrastructure kinds in use.

        `allowed` has the API groups of the bootstrap and infrastructure kinds. Each such kind in `documents`
        is served in v1beta1, in v1beta2, and in every version that a document names. This installs the CRDs,
        and makes the server refuse invalid objects of 5-Spot.
        """
        versions = _versions_to_serve(documents, allowed)
        self.server.install(kinds.crd(kind) for kind in kinds.kinds(allowed))
        self.server.world.validate = partial(_admission_causes, allowed)
        self.server.install(
            crd(group, CONTRACT, kind, _plural(kind), older=tuple(sorted(used_versions - {CONTRACT})))
            for (group, kind), used_versions in versions.items()
        )
        self.server.install(
            crd(group, version, kind, plural, older=_OLDER_API_VERSIONS)
            for group, version, kind, plural in CLUSTER_API
        )

    def apply(self, documents: Iterable[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
        """Create objects as `kubectl apply` does. Return those whose kind the server does not serve.

        CRDs and namespaces come first. An object that exists already is not changed.

        Raises:
            Refused: the server refuses an object.
        """
        unserved = []
        for document in sorted(documents, key=lambda each: each["kind"] not in _KINDS_APPLIED_FIRST):
            group, _, version = str(document["apiVersion"]).rpartition("/")
            served = self.server.world.kinds.in_version(group, version)
            kind = next((kind for kind in served if kind.kind == document["kind"]), None)
            if kind is None:
                unserved.append(document)
                continue
            namespace = ""
            if kind.namespaced:
                namespace = document["metadata"].get("namespace") or DEFAULT_NAMESPACE
            if self.server.world.store.get(kind.label, (namespace, document["metadata"]["name"])) is None:
                self.server.create(
                    str(document["apiVersion"]), kind.plural, _as_applied(document, namespace), namespace
                )
        return unserved


@asynccontextmanager
async def cluster(clock: Clock) -> AsyncIterator[Cluster]:
    """Run an empty cluster during the block."""
    server = SandboxServer(tls=True, now=clock.now)
    token = secrets.token_urlsafe(24)
    server.tokens = {token: ADMIN}
    # This registers itself as a listener of the store, and from then on acts as the scheduler.
    Workloads(server.world.store)
    await server.start()
    try:
        yield Cluster(server, token)
    finally:
        await server.stop()


async def run_stand_ins(
    gateway: Gateway,
    clock: Clock,
    delays: Delays,
    owners: Mapping[str, SimulatedOwner],
    real_agents: Container[str],
) -> None:
    """Act as Cluster API, its providers and the hosts, until cancelled.

    `Agents` describes `owners` and `real_agents`.
    """
    kubelets = Kubelets(gateway, clock, join=delays.join.total_seconds())
    for name in owners:
        kubelets.mark_running(name)
    cluster_api = ClusterApi(
        gateway,
        child=gateway,
        hosts=kubelets,
        clock=clock,
        provision=delays.provision.total_seconds(),
        remove=delays.remove.total_seconds(),
    )
    async with asyncio.TaskGroup() as group:
        group.create_task(kubelets.run())
        group.create_task(Agents(gateway, clock, owners, real_agents).run())
        group.create_task(cluster_api.run())


def _admission_causes(allowed: AllowedGroups, item: Object) -> list[Cause]:
    """Return the causes for which a real cluster would refuse an object of 5-Spot; empty for other kinds.

    This server cannot evaluate the CEL rules of the CRDs, so 5-Spot's own validation replaces them. Of the
    metadata, it checks only the name and the namespace.
    """
    if kinds.kind_of(item["apiVersion"], item["kind"]) is None:
        return []
    metadata = {key: value for key, value in item["metadata"].items() if key in ("name", "namespace")}
    return [
        (
            "FieldValueInvalid",
            problem.field,
            f"Invalid value: {short_repr_for_message(problem.value)}: {problem.remedy}",
        )
        for problem in problems_of_document({**item, "metadata": metadata}, allowed)
    ]


def _versions_to_serve(
    documents: Iterable[Mapping[str, Any]], allowed: AllowedGroups
) -> dict[tuple[str, str], set[str]]:
    versions: dict[tuple[str, str], set[str]] = {}
    groups = {*allowed.bootstrap, *allowed.infrastructure}
    for api_version, kind in _kinds_used(documents):
        group, _, version = api_version.rpartition("/")
        if group in groups:
            versions.setdefault((group, kind), {*_OLDER_API_VERSIONS}).add(version)
    return versions


def _kinds_used(documents: Iterable[Mapping[str, Any]]) -> Iterable[tuple[str, str]]:
    """Yield the apiVersion and the kind of all documents, and of the objects that machines embed."""
    for document in documents:
        spec = document.get("spec") or {}
        embedded = [spec.get("bootstrapSpec"), spec.get("infrastructureSpec")]
        is_of_5spot = group_of(str(document["apiVersion"])) == kinds.SCHEDULED_MACHINE.group
        parts = [document, *embedded] if is_of_5spot else [document]
        for part in parts:
            if part:
                yield part["apiVersion"], part["kind"]


def _plural(kind: str) -> str:
    name = kind.lower()
    return f"{name[:-1]}ies" if name.endswith("y") else f"{name}s"


def _as_applied(document: Mapping[str, Any], namespace: str) -> Object:
    """Return the object that `kubectl apply` would create from a document.

    Its resourceVersion and managedFields are dropped, in case it was read from a cluster.
    """
    dropped = ("resourceVersion", "managedFields")
    metadata = {key: value for key, value in document["metadata"].items() if key not in dropped}
    metadata |= {"namespace": namespace} if namespace else {}
    annotations = metadata.get("annotations") or {}
    config = {**document, "metadata": {**metadata, "annotations": annotations}}
    # kubectl compares this text with that of the next `apply`.
    text = json.dumps(config, separators=(",", ":"), sort_keys=True, ensure_ascii=False, default=str)
    return {**document, "metadata": {**metadata, "annotations": {**annotations, LAST_APPLIED: f"{text}\n"}}}
