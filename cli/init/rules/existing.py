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
from fivespot.core.library.provider_copies import SAME_EDIT
from fivespot.core.library.switches import SWITCHES
from fivespot.core.names import MACHINE_KIND
from fivespot.core.provider.composite import read_composite
from fivespot.core.public.remarks import Remark, warning

type Manifest = Mapping[str, Any]
type Key = tuple[str, str]
"""Kind and name."""
MAX_NAMES_PER_NOTE: Final = 20
"""The number of objects that one note names."""
SEVERAL_SCHEDULES_REMEDY: Final = (
    "for several schedules, name them in a column of a sheet, and use --schedule FILE --schedule-by COLUMN"
)
UNLISTED_NAMESPACES: Final = warning(
    "NamespacesUnlisted",
    "",
    "it is unknown whether another namespace lends these hosts: you may not list its machines",
)


@attrs.frozen(kw_only=True)
class Existing:
    """The objects of a cluster that new machines could affect.

    Attributes:
        here: the machines and providers in the namespace of the new machines.
        elsewhere: the machines of other namespaces; None if the user may not list them.
        why_unsearched: why `here` may lack a schedule that has the name of the new machines' schedule; empty
            if all kinds were searched.
    """

    here: Sequence[Manifest] = ()
    elsewhere: Sequence[Manifest] | None = ()
    why_unsearched: str = ""


@attrs.frozen(kw_only=True)
class Output:
    """The manifests to print, and the notes for standard error.

    Attributes:
        follows_stored: whether the machines follow a schedule of the cluster instead of the pattern's.
        has_stock_stand_in: whether `--schedule NAME` has found no schedule, and so names the built-in one.
    """

    providers: Sequence[Manifest]
    machines: Sequence[Manifest]
    follows_stored: bool = False
    has_stock_stand_in: bool = False
    notes: Sequence[Remark] = ()


def stored_machines(manifests: Sequence[Manifest], existing: Existing) -> list[Manifest]:
    """Return the machines of the cluster that have the name and the host of one of the manifests.

    An apply of the manifests updates these machines.
    """
    hosts = {key_of(each): host_of(each) for each in manifests if each["kind"] == MACHINE_KIND}
    return [each for each in existing.here if hosts.get(key_of(each)) == host_of(each)]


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
        if any(wanted.get(key) != actual.get(key) for key in applied_keys):
            fields.append(f"metadata.{field}")
    return fields


def replaced_fields(manifest: Manifest, stored: Manifest) -> list[str]:
    """Return the fields of the stored object that an apply of the manifest would change.

    An apply keeps the fields that a patch has set, such as a kill switch.
    """
    return differing_fields({**manifest, "spec": spec_after_apply(manifest, stored)}, stored)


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


def with_dependencies(keys: Iterable[Key], objects: Mapping[Key, Manifest]) -> list[Key]:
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


def label_of(body: Manifest) -> str:
    """Return kind, namespace and name, for a message."""
    return f"{body['kind']} {name_of(body)}"


def renaming_remedy(*, is_stock: bool) -> str:
    """Return how to rename a printed schedule. `--schedule NAME` renames no member, and replaces a FILE."""
    how = "with --schedule NAME" if is_stock else f"in its file; {SAME_EDIT}"
    return f"give your schedule another name, {how}"


def export_remedy(kind: str, name: str, namespace: str) -> str:
    """Return how to make the machines follow a stored schedule, whatever the other options are."""
    return f"add --schedule FILE with the output of: kubectl get {kind.lower()} {name} -n {namespace} -o yaml"


def edit_command(body: Manifest) -> str:
    """Return the command that edits a stored object."""
    return (
        f"kubectl edit {body['kind'].lower()} {body['metadata']['name']} -n {body['metadata']['namespace']}"
    )
