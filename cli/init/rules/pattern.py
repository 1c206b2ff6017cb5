"""The machine and the schedules from which `5spot init` makes a fleet."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Final

import attrs

from fivespot.cli.init.rules.columns import HOST_SPEC_PATH
from fivespot.cli.init.rules.existing import Key, Manifest, full_spec, schedule_of, with_dependencies
from fivespot.cli.init.rules.generated import NO_OWNER
from fivespot.cli.init.rules.owners import owner_test
from fivespot.cli.init.rules.portable import portable_manifest
from fivespot.cli.init.rules.stock_schedule import STOCK_NAME, STOCK_TYPE
from fivespot.core.api.kinds import SCHEDULED_MACHINE
from fivespot.core.errors import FivespotError
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.fleet import DEFAULT_NAMESPACE, Fleet, Provider
from fivespot.core.library.switches import SWITCHES
from fivespot.core.names import OVERRIDE_OF

_HOST_STATE_DEFAULTS: Final = {f"spec.{key}": usual for key, usual in SWITCHES.items()} | {
    f"{HOST_SPEC_PATH}.providerID": ""
}
"""The fields that hold the present state of one host, with their defaults."""


def own_namespace(schedule: Provider) -> str | None:
    """Return the namespace that the manifest of a schedule names, if any."""
    return schedule.body["metadata"].get("namespace") or None


@attrs.frozen
class OfferedSchedules:
    """The schedules of `--schedule`, by the name of their file or folder."""

    by_file: Mapping[str, Sequence[Provider]]

    @property
    def file(self) -> str:
        """The names of the files, for a message."""
        return " with ".join(self.by_file)

    @property
    def providers(self) -> list[Provider]:
        """The schedules of all files."""
        return [provider for providers in self.by_file.values() for provider in providers]

    @property
    def namespaces(self) -> set[str | None]:
        """The namespaces that the schedules name; None is for those that name none."""
        return {*map(own_namespace, self.providers)}


@attrs.frozen
class FleetPattern:
    """The manifests that `5spot init` copies for each host.

    Attributes:
        machine: the manifest of the machine that is copied.
        providers: the providers that the machine depends on. The first is the one that it names.
            There are none for the stock hours, and for `--schedule NAME`.
        others: the other machines of its file.
        offered: the schedules among which `--schedule-by` chooses.
        conditions: without that option, a reference to the schedule of each `--schedule FILE`.
        adds_taint: whether the options and the file leave the lent taint to `defaults`.
        adds_rejoin: the same for the end of a hold.
    """

    machine: Manifest
    providers: tuple[Manifest, ...]
    others: tuple[Manifest, ...] = ()
    offered: OfferedSchedules | None = None
    conditions: tuple[Manifest, ...] = ()
    adds_taint: bool = False
    adds_rejoin: bool = False

    @property
    def is_plain(self) -> bool:
        """Whether the machines lend plain Nodes. Otherwise they join through Cluster API."""
        return bool(self.machine["spec"].get("node"))

    @property
    def schedules_of_files(self) -> Sequence[Manifest]:
        """The schedules that the machines may follow, from `--schedule` or `--like`."""
        return [it.body for it in self.offered.providers] if self.offered else self.providers

    @property
    def identity(self) -> tuple[str, str]:
        """The name of the machine, and its address or the name of its Node."""
        host = value_at(self.machine, "spec", "node", "name")
        host = host or value_at(self.machine, *HOST_SPEC_PATH.split("."), "address")
        return self.machine["metadata"]["name"], str(host)

    @property
    def differing_spec_fields(self) -> list[str]:
        """The fields of the spec, except those that name the host, in which the file's machines differ."""
        first, *others = map(_settings_by_path, (self.machine, *self.others))
        return sorted(
            {path for other in others for path in first | other if first.get(path) != other.get(path)}
        )


def _settings_by_path(machine: Manifest) -> dict[str, Any]:
    host = value_at(machine, *HOST_SPEC_PATH.split(".")) or {}
    settings = {f"spec.{key}": value for key, value in full_spec(machine).items()}
    settings |= {f"{HOST_SPEC_PATH}.{key}": value for key, value in host.items()}
    of_one_host = ("spec.infrastructureSpec", "spec.node", f"{HOST_SPEC_PATH}.address", *_HOST_STATE_DEFAULTS)
    return {path: value for path, value in settings.items() if path not in of_one_host}


def default_pattern(cluster: str | None) -> FleetPattern:
    """Return the built-in pattern. It joins `cluster` through k0smotron, or else lends a plain Node."""
    schedule = {**STOCK_TYPE, "name": STOCK_NAME}
    cluster_api_spec = {
        "clusterName": cluster,
        "schedule": schedule,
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
    spec = {"node": {"name": "desk"}, "schedule": schedule} if cluster is None else cluster_api_spec
    type_of_machine = {"apiVersion": SCHEDULED_MACHINE.api_version, "kind": SCHEDULED_MACHINE.name}
    return FleetPattern({**type_of_machine, "metadata": {"name": "desk"}, "spec": spec}, providers=())


def pattern_in(
    documents: Sequence[Manifest], fleet: Fleet, file: str, *, for_nodes: bool | None
) -> FleetPattern:
    """Return the pattern for `--like FILE`: the file's first machine that has an owner, with its providers.

    `documents` are the file's valid documents, and `fleet` is the fleet that was read from them. `for_nodes`
    says whether the copies lend plain Nodes. It is None if the options allow both ways.

    Raises:
        FivespotError: the file has no machine; or the first machine does not fit `for_nodes`, names neither
            a Node nor an address, or uses an override as its schedule.
    """
    machines = [body for body in documents if body["kind"] == SCHEDULED_MACHINE.name]
    if not machines:
        raise FivespotError(f"{file} has no ScheduledMachine; --like needs one as the pattern")
    machine, *others = _with_owner(machines, [it.body for it in fleet.providers]) or machines
    is_plain = bool(machine["spec"].get("node"))
    if for_nodes is not None and for_nodes != is_plain:
        remedy = (
            "has no spec.node; with --nodes, --like needs a machine that has it"
            if for_nodes
            else "has spec.node, so its copies join no Cluster; remove --cluster"
        )
        raise FivespotError(f"{file}: {machine['metadata']['name']} {remedy}")
    if not is_plain and "address" not in machine["spec"]["infrastructureSpec"]["spec"]:
        raise FivespotError(
            f"{file}: {machine['metadata']['name']} has no spec.infrastructureSpec.spec.address; "
            "--like needs a machine that names its host there"
        )
    schedule = machine["spec"]["schedule"]
    namespace = machine["metadata"].get("namespace") or DEFAULT_NAMESPACE
    found = schedules_with_members(fleet.providers, namespace, [(schedule["kind"], schedule["name"])])
    providers = [portable_manifest(provider.body) for provider in found]
    # A provider with the label OVERRIDE_OF overrides the schedule of one machine, and must not be copied.
    if any(OVERRIDE_OF in one["metadata"].get("labels", {}) for one in providers):
        raise FivespotError(
            f"{file}: {machine['metadata']['name']}: spec.schedule names its own override; "
            "name the usual schedule there, or put another machine first"
        )
    return FleetPattern(portable_manifest(machine), tuple(providers), tuple(others))


def _with_owner(machines: Sequence[Manifest], providers: Sequence[Manifest]) -> list[Manifest]:
    if providers:
        return [*filter(owner_test(providers), machines)]
    # An export of only the machines has no other sign of a server than the name that `init` has given.
    return [it for it in machines if not schedule_of(it)[1].startswith(NO_OWNER) or "reclaim" in it["spec"]]


def schedules_with_members(
    providers: Iterable[Provider], namespace: str, schedules: Sequence[Key]
) -> list[Provider]:
    """Return each of the `schedules` and then its members, once, as far as `providers` has them."""
    by_key = {(one.kind, one.name): one for one in providers if one.namespace == namespace}
    keys = with_dependencies(schedules, {key: provider.body for key, provider in by_key.items()})
    return [by_key[key] for key in keys if key in by_key]


def without_state(pattern: FleetPattern) -> tuple[FleetPattern, list[str]]:
    """Remove one host's present state, such as `killSwitch`, from the pattern's machine.

    Return the new pattern, and the paths of the removed fields that did not have their default. A field with
    its default is removed too. Otherwise the new manifests would say `killSwitch: false`, and applying them
    again later would undo a kill switch.
    """
    machine = pattern.machine
    unusual = []
    for path, usual in _HOST_STATE_DEFAULTS.items():
        if (value := value_at(machine, *path.split("."))) is None:
            continue
        machine = without(machine, *path.split("."))
        if value != usual:
            unusual.append(path)
    return attrs.evolve(pattern, machine=machine), unusual


def for_cluster(pattern: FleetPattern, cluster: str) -> FleetPattern:
    """Return the pattern with its machine's `clusterName` set to `cluster`.

    If that changes the name, `kubeconfigSecretRef` is removed: with the old kubeconfig, the controller would
    look for the Nodes in the old cluster.
    """
    spec = {**pattern.machine["spec"], "clusterName": cluster}
    if cluster != pattern.machine["spec"]["clusterName"]:
        spec.pop("kubeconfigSecretRef", None)
    return attrs.evolve(pattern, machine={**pattern.machine, "spec": spec})


def with_value(body: Manifest, path: str, value: Any) -> dict[str, Any]:
    """Return a manifest with a value at a path such as `spec.priority`."""
    key, _, rest = path.partition(".")
    return {**body, key: with_value(body.get(key) or {}, rest, value) if rest else value}


def without(body: Manifest, key: str, *below: str) -> dict[str, Any]:
    """Return a copy of `body` without the field at the path `key`, `*below`.

    A mapping on that path is removed too if it becomes empty.
    """
    if below and (rest := without(body[key], *below)):
        return {**body, key: rest}
    return {name: value for name, value in body.items() if name != key}


def list_at(body: Any, path: str) -> list[Any] | None:
    """Return the list at a dotted path: empty if the path is missing, None if a value has the wrong type."""
    for key in path.split("."):
        if not isinstance(body, Mapping):
            return None
        if (body := body.get(key)) is None:
            return []
    return body if isinstance(body, list) else None
