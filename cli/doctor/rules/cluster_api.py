"""Check Cluster API: whether it runs, its Clusters, and the contract labels of its providers."""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Any, Final, NamedTuple

from fivespot.core.decision.knowledge import Known, Unknown, value_of
from fivespot.core.decision.observation import CapiMachineView, ClusterView, MachineView
from fivespot.core.names import CAPI_GROUP
from fivespot.core.public.remarks import Remark, failure, info, warning
from fivespot.core.texts.phrases import count_with_noun

SUBJECT: Final = "Cluster API"
_MAX_WAIT_FOR_CAPI_PHASE: Final = timedelta(minutes=2)
"""Cluster API sets the phase of a new Machine within seconds."""


def check_clusters(
    machines: Iterable[MachineView], found: Mapping[tuple[str, str], Known[ClusterView]]
) -> list[Remark]:
    """Check that each Cluster which a machine names exists, and is not being deleted.

    `found` has the Clusters by namespace and name. Return the problems. If there is no problem, return one
    info, unless no machine names a Cluster. A pause is reported for the machines.
    """
    # A machine without the name of a Cluster is skipped. If it needs a Cluster, its spec is invalid.
    machine_counts = Counter(
        (machine.metadata.namespace, machine.intent.cluster_name)
        for machine in machines
        if machine.intent.cluster_name
    )
    checked = (
        _cluster_problem(f"Cluster {'/'.join(key)}", count, found.get(key))
        for key, count in machine_counts.items()
    )
    problems = sorted((finding for finding in checked if finding is not None), key=lambda each: each.subject)
    if problems or not machine_counts:
        return problems
    return [info("ClustersInUse", "Clusters", f"{len(machine_counts)} in use")]


def _cluster_problem(subject: str, count: int, known: Known[ClusterView] | None) -> Remark | None:
    cluster = value_of(known)
    if known is None:
        text = f"does not exist, but {count_with_noun(count, 'machine refers', 'machines refer')} to it"
        fix = "create it, or correct spec.clusterName; until then, no machine is created"
        return failure("ClusterNotFound", subject, text, fix)
    if isinstance(known, Unknown):
        return warning("ObjectUnreadable", subject, known.why, "correct it")
    if cluster is not None and cluster.deleting:
        text = f"is being deleted, together with {count_with_noun(count, 'machine')}"
        return warning("ClusterDeleting", subject, text, "none, if this is intended")
    return None


class ClusterApi(NamedTuple):
    """The API version of Cluster API's Machine; or, if that is empty, why the kind is not served."""

    api_version: str
    why_missing: str = ""
    is_needed: bool = True
    """False if no machine uses it, and the controller may lend plain Nodes."""


def check_installed(found: ClusterApi) -> list[Remark]:
    """Check that Cluster API is installed. Before the first machine exists, it may not be needed."""
    if found.api_version:
        return [info("KindServed", "Machine", f"{found.api_version} is served")]
    fix = "install Cluster API: clusterctl init"
    if found.is_needed:
        return [failure("ClusterAPIMissing", SUBJECT, found.why_missing, fix)]
    fix = f"none, if every machine will have spec.node; else {fix}"
    return [warning("ClusterAPIMissing", SUBJECT, found.why_missing, fix)]


def check_cluster_api_runs(machines: Sequence[CapiMachineView], now: datetime) -> Remark:
    """Check whether the manager of Cluster API runs. It sets a phase on every Machine."""
    unhandled = [
        view.metadata.key
        for view in machines
        if not view.phase
        and view.metadata.created_at is not None
        and now - view.metadata.created_at > _MAX_WAIT_FOR_CAPI_PHASE
    ]
    if unhandled:
        machines_have = count_with_noun(len(unhandled), "Machine has", "Machines have")
        fix = "is its manager running? kubectl get deployments -A -l cluster.x-k8s.io/provider"
        return failure(
            "ClusterAPIStopped",
            "Cluster API",
            f"{machines_have} had no phase for minutes, for example {unhandled[0]}",
            fix,
        )
    handled = sum(bool(view.phase) for view in machines)
    if not handled:
        return info("CheckSkipped", "Cluster API", "not checked: no Machine of 5-Spot has a phase yet")
    return info(
        "ClusterAPIRuns",
        "Cluster API",
        f"it has set the phase of {count_with_noun(handled, 'Machine')} of 5-Spot",
    )


def check_contract_label(definition: Mapping[str, Any]) -> Remark | None:
    """Return a failure if a Cluster API provider's CRD lacks the contract label; else None.

    Cluster API uses that label to find the version of the kind that it reads.
    """
    metadata = definition.get("metadata", {})
    if any(label.startswith(f"{CAPI_GROUP}/v1") for label in metadata.get("labels") or {}):
        return None
    text = f"its CRD has no label {CAPI_GROUP}/<contract>=<versions>, so Cluster API ignores the kind"
    fix = "install the CRD from the release manifests of the provider"
    return failure("ContractLabelMissing", str(metadata.get("name", "")), text, fix)
