"""The objects that a cluster has already, and how the manifests of `5spot init` differ from them."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final

import attrs

from fivespot.cli.init.rules.columns import HOST_SPEC_PATH
from fivespot.cli.shared.fleets.rules.apply_patch import apply_patch, last_applied
from fivespot.core.api.codec import decode, encode
from fivespot.core.api.kinds import COMPOSITE, kind_of
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.api.merge_patch import merged
from fivespot.core.decision.spec_host import host_in
from fivespot.core.errors import InvalidSpec
from fivespot.core.kubernetes.bodies import name_of, value_at
from fivespot.core.library.statements import grouped
from fivespot.core.library.switches import SWITCHES
from fivespot.core.names import MACHINE_KIND, ONLY_ANNOTATION
from fivespot.core.provider.composite import read_composite
from fivespot.core.public.remarks import Remark

type Manifest = Mapping[str, Any]
type Key = tuple[str, str]
"""Kind and name."""
type Objects = Mapping[Key, Manifest]
"""The objects of one namespace."""
MAX_NAMES_PER_NOTE: Final = 20
"""The number of objects that one note names."""


@attrs.define
class Stored:
    """The objects of a cluster that the manifests could affect. Without a cluster, it is empty.

    Attributes:
        objects: the machines and schedules of the manifests' namespaces, by namespace.
        elsewhere: the machines of all other namespaces, as far as they are known.
    """

    objects: dict[str, dict[Key, Manifest]] = attrs.field(factory=dict)
    elsewhere: Sequence[Manifest] = ()
    knows_all_namespaces: bool = True

    @property
    def here(self) -> list[Manifest]:
        """The machines in the namespaces of the manifests."""
        bodies = (body for objects in self.objects.values() for body in objects.values())
        return [body for body in bodies if body["kind"] == MACHINE_KIND]

    @property
    def machines(self) -> list[Manifest]:
        """The machines of all namespaces."""
        return [*self.here, *self.elsewhere]

    @property
    def hosts(self) -> set[str]:
        """The hosts that have a machine in the namespaces of the manifests."""
        return {*map(host_of, self.here)}

    def beside(self, manifest: Manifest) -> Objects:
        """Return the objects in the namespace of a manifest."""
        return self.objects.get(manifest["metadata"]["namespace"], {})

    def same_as(self, manifest: Manifest) -> Manifest | None:
        """Return the object that an apply of the manifest would update."""
        return self.beside(manifest).get(key_of(manifest))


@attrs.frozen(kw_only=True)
class Output:
    """The manifests to print, and the remarks for standard error."""

    providers: Sequence[Manifest] = ()
    machines: Sequence[Manifest] = ()
    notes: Sequence[Remark] = ()

    def __add__(self, other: Output) -> Output:
        return Output(
            providers=[*self.providers, *other.providers],
            machines=[*self.machines, *other.machines],
            notes=[*self.notes, *other.notes],
        )

    def by_namespace(self) -> list[Output]:
        """Return the manifests of each namespace that has machines, without the remarks."""
        providers = grouped(self.providers, lambda it: it["metadata"]["namespace"])
        machines = grouped(self.machines, lambda it: it["metadata"]["namespace"])
        return [Output(providers=providers.get(name, ()), machines=same) for name, same in machines.items()]

    def following(self, reference: Manifest) -> Output:
        """Return only the machines, with this `spec.schedule`."""
        machines = [{**it, "spec": {**it["spec"], "schedule": dict(reference)}} for it in self.machines]
        return Output(machines=machines)


def differing_fields(manifest: Manifest, stored: Manifest) -> list[str]:
    """Return the fields in which the stored object is not as the manifest describes it."""
    new = full_spec(manifest)
    old = full_spec(stored)
    fields = [f"spec.{key}" for key in new.keys() | old.keys() if new.get(key) != old.get(key)]
    # An apply keeps the labels and annotations that no apply has set, such as an override.
    for field in ("labels", "annotations"):
        wanted = _metadata_map(manifest, field)
        actual = _metadata_map(stored, field)
        applied_keys = wanted.keys() | _metadata_map(last_applied(stored), field).keys()
        if any(wanted.get(key) != actual.get(key) for key in applied_keys - {ONLY_ANNOTATION}):
            fields.append(f"metadata.{field}")
    return fields


def spec_after_apply(manifest: Manifest, stored: Manifest) -> Any:
    """Return the spec that the stored object has after an apply of the manifest."""
    # An apply removes the fields that only the last applied manifest has. Flux and Helm do not record that
    # manifest, so assume that it had every stored field except `killSwitch` and `enabled`.
    last = last_applied(stored) or {
        "spec": {key: value for key, value in (stored.get("spec") or {}).items() if key not in SWITCHES}
    }
    return merged(stored, apply_patch(last, manifest)).get("spec")


def host_of(machine: Manifest) -> str:
    """Return the address and port of a Cluster API machine's host, else its `spec.node.name`, else ""."""
    fields = value_at(machine, *HOST_SPEC_PATH.split("."))
    return host_in(fields) if isinstance(fields, Mapping) else value_at(machine, "spec", "node", "name") or ""


def references_of(body: Manifest) -> Iterator[Key]:
    """Yield the providers that a machine or a composite names."""
    if body["kind"] == MACHINE_KIND:
        yield value_at(body, "spec", "schedule", "kind"), value_at(body, "spec", "schedule", "name")
    elif body["kind"] == COMPOSITE.name:
        try:
            yield from ((each.kind, each.name) for each in read_composite(body.get("spec") or {}).references)
        except InvalidSpec:  # an invalid composite has no answer, so its members do not matter
            return


def with_dependencies(keys: Iterable[Key], objects: Objects) -> list[Key]:
    """Return each of `keys`, and then the schedules that it follows, also through composites; each once.

    The result also has the keys that `objects` lacks.
    """
    found: dict[Key, None] = {}
    to_visit = [*keys][::-1]
    while to_visit:
        key = to_visit.pop()
        if key not in found:
            found[key] = None
            to_visit += references_of(objects[key]) if key in objects else ()
    return [*found]


def full_spec(body: Manifest) -> Manifest:
    """Return the spec in a canonical form, which is the same with and without the server's defaults.

    An invalid spec, or the spec of an unknown kind, is returned as it is.
    """
    kind = kind_of(body["apiVersion"], body["kind"])
    spec = body.get("spec") or {}
    if kind is None:
        return spec
    try:
        return encode(decode(spec, ScheduledMachineSpec if kind.name == MACHINE_KIND else kind.model))
    except InvalidSpec:
        return spec


def _metadata_map(body: object, field: str) -> Mapping[str, str]:
    values = value_at(body, "metadata", field)
    return values if isinstance(values, Mapping) else {}


def key_of(body: Manifest) -> Key:
    """Return kind and name, which identify an object in its namespace."""
    return body["kind"], body["metadata"]["name"]


def key_in(reference: Manifest) -> Key:
    """Return the kind and the name that a reference has."""
    return reference["kind"], reference["name"]


def label_of(body: Manifest) -> str:
    """Return kind, namespace and name, for a message."""
    return f"{body['kind']} {name_of(body)}"


def names_of(bodies: Iterable[Manifest]) -> list[str]:
    """Return the names of objects, without their namespace."""
    return [body["metadata"]["name"] for body in bodies]


def reference_to(schedule: Manifest) -> dict[str, str]:
    """Return the `spec.schedule` of a machine that follows this schedule."""
    kind, name = key_of(schedule)
    return {"apiVersion": schedule["apiVersion"], "kind": kind, "name": name}


def schedule_of(machine: Manifest) -> Key:
    """Return the schedule that a machine names."""
    return next(references_of(machine))


def edit_command(body: Manifest) -> str:
    """Return the command that edits a stored object."""
    kind, name = key_of(body)
    return f"kubectl edit {kind.lower()} {name} -n {body['metadata']['namespace']}"
