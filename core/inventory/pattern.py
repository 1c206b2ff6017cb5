"""The machine and the schedules from which `5spot init` makes a fleet."""

from collections.abc import Mapping, Sequence
from typing import Any, Final

import attrs

from fivespot.core.api.kinds import COMPOSITE, SCHEDULED_MACHINE, TIME_BASED
from fivespot.core.errors import FivespotError
from fivespot.core.fleet import DEFAULT_NAMESPACE, Fleet
from fivespot.core.names import CALENDAR
from fivespot.core.provider.composite import read_composite

_SCHEDULE: Final = "out-of-hours"


@attrs.frozen
class Pattern:
    """The manifest of one machine, and those of the providers that it depends on."""

    machine: Mapping[str, Any]
    providers: tuple[Mapping[str, Any], ...]


def default_pattern(cluster: str, timezone: str) -> Pattern:
    """Return a host of k0smotron that is lent from 19:00 to 07:00, and at weekends."""
    of_schedule = {"apiVersion": TIME_BASED.api_version, "kind": TIME_BASED.name}
    windows = [
        {"days": ["mon-fri"], "start": "19:00", "end": "07:00"},
        {"days": ["sat-sun"], "start": "07:00", "end": "07:00"},
    ]
    spec = {
        "clusterName": cluster,
        "schedule": {**of_schedule, "name": _SCHEDULE},
        "bootstrapSpec": {
            "apiVersion": "bootstrap.cluster.x-k8s.io/v1beta2",
            "kind": "K0sWorkerConfig",
            "spec": {},
        },
        "infrastructureSpec": {
            "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2",
            "kind": "RemoteMachine",
            "spec": {"address": "", "port": 22, "user": "root", "sshKeyRef": {"name": f"{cluster}-ssh"}},
        },
    }
    return Pattern(
        {
            "apiVersion": SCHEDULED_MACHINE.api_version,
            "kind": SCHEDULED_MACHINE.name,
            "metadata": {"name": ""},
            "spec": spec,
        },
        (
            {
                **of_schedule,
                "metadata": {"name": _SCHEDULE},
                "spec": {"timezone": timezone, "windows": windows},
            },
        ),
    )


def pattern_in(documents: Sequence[Mapping[str, Any]], fleet: Fleet, file: str) -> Pattern:
    """Return the first machine of valid documents, with those of its providers that they contain.

    Raises:
        FivespotError: there is no machine, or it has no address that a row could replace.
    """
    machine = next((body for body in documents if body["kind"] == SCHEDULED_MACHINE.name), None)
    if machine is None:
        raise FivespotError(f"{file} has no ScheduledMachine; --like needs one as the pattern")
    if "address" not in machine["spec"]["infrastructureSpec"]["spec"]:
        message = f"{file}: {machine['metadata']['name']} has no spec.infrastructureSpec.spec.address; --like needs a machine that names its host there"
        raise FivespotError(message)
    namespace, schedule = (
        machine["metadata"].get("namespace") or DEFAULT_NAMESPACE,
        machine["spec"]["schedule"],
    )
    unused = {(one.kind, one.name): one for one in fleet.providers if one.namespace == namespace}
    wanted, providers = [(schedule["kind"], schedule["name"])], []
    while wanted:
        if (provider := unused.pop(wanted.pop(), None)) is not None:
            providers.append(_manifest(provider.body))
            if provider.kind == COMPOSITE.name:
                wanted += [(one.kind, one.name) for one in read_composite(provider.body["spec"]).references]
    return Pattern(_manifest(machine), tuple(providers))


def for_cluster(pattern: Pattern, cluster: str) -> Pattern:
    """Return the pattern for a cluster. With the kubeconfig of another one, the controller would look for the Nodes there."""
    spec = {**pattern.machine["spec"], "clusterName": cluster}
    if cluster != pattern.machine["spec"]["clusterName"]:
        spec.pop("kubeconfigSecretRef", None)
    return attrs.evolve(pattern, machine={**pattern.machine, "spec": spec})


def _manifest(body: Mapping[str, Any]) -> dict[str, Any]:
    """Return an object without its state in a cluster, such as a status, an override or a hold."""
    metadata = {
        key: body["metadata"][key] for key in ("name", "namespace", "labels") if body["metadata"].get(key)
    }
    annotations = (body["metadata"].get("annotations") or {}).items()
    if of_calendar := {key: value for key, value in annotations if key.startswith(CALENDAR)}:
        metadata["annotations"] = of_calendar
    return {
        "apiVersion": body["apiVersion"],
        "kind": body["kind"],
        "metadata": metadata,
        "spec": body.get("spec", {}),
    }


def with_value(body: Mapping[str, Any], path: str, value: Any) -> dict[str, Any]:
    """Return a manifest with a value at a path such as `spec.priority`."""
    key, _, rest = path.partition(".")
    return {**body, key: with_value(body.get(key) or {}, rest, value) if rest else value}
