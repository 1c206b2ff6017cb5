"""Convert old documents, and name the fields that they lose."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Final

from fivespot.core.api.codec import decode_valid
from fivespot.core.api.kinds import PROMETHEUS, TIME_BASED
from fivespot.core.api.own_server import CREDENTIAL_FIELDS
from fivespot.core.api.providers import PrometheusSpec
from fivespot.core.decision.reading.fields import mapping_field
from fivespot.core.library.fleet import Document, Origin, object_label
from fivespot.core.names import FINALIZER, LAST_APPLIED, MACHINE_API_VERSION, MACHINE_KIND, OLD_API_VERSION
from fivespot.core.public.remarks import Remark, info, warning

_MANIFEST_METADATA_KEYS: Final = ("name", "namespace", "labels", "annotations")
_SERVER_METADATA_KEYS: Final = (
    "uid",
    "resourceVersion",
    "generation",
    "creationTimestamp",
    "managedFields",
    "selfLink",
)
_TOP_LEVEL_KEYS: Final = ("apiVersion", "kind", "metadata", "spec", "status")


def migrate(documents: Iterable[Document]) -> Iterator[Document]:
    """Yield a schedule and a machine for each ScheduledMachine of `v1alpha1`, and other documents unchanged.

    The schedule has the name of its machine. Nothing is checked here: values that were invalid stay invalid.
    """
    for document in documents:
        body = document.body
        if _has_own_schedule(body):
            yield from _split_off_schedule(body, document.origin)
        elif _is_v1alpha1_machine(body):
            # The machine refers to a schedule already, so only its version is old.
            yield Document({**body, "apiVersion": MACHINE_API_VERSION}, document.origin)
        else:
            yield document


def loss_warning(body: Mapping[str, Any]) -> Remark | None:
    """Return a warning on the fields that the conversion of a document leaves out or replaces, or None.

    Fields that the API server or the controller writes again are no loss.
    """
    spec = mapping_field(body, "spec")
    lost = []
    remedy = "check the output before you apply it"
    if _is_prometheus(body):
        lost = [f"spec.{key}" for key in CREDENTIAL_FIELDS if spec.get(key)]
        remedy = "give the provider the flags below"
    elif _has_own_schedule(body):
        lost = _fields_lost_in_split(body)
    if not lost:
        return None
    label = object_label(body)
    return warning("FieldsLost", label, f"{label} loses {', '.join(lost)}", remedy)


def _fields_lost_in_split(body: Mapping[str, Any]) -> list[str]:
    lost = [key for key in body if key not in _TOP_LEVEL_KEYS]
    for key, value in mapping_field(body, "metadata").items():
        is_kept_or_rewritten = key in (*_MANIFEST_METADATA_KEYS, *_SERVER_METADATA_KEYS)
        # An empty value is no loss. Neither is our finalizer, which the controller adds again.
        if not is_kept_or_rewritten and value not in (None, [], [FINALIZER]):
            lost.append(f"metadata.{key}")
    spec = mapping_field(body, "spec")
    schedule_enabled = mapping_field(spec, "schedule").get("enabled", True)
    replaces_spec_enabled = schedule_enabled is not True  # the conversion does not copy the default, true
    values_differ = spec.get("enabled", schedule_enabled) != schedule_enabled
    if replaces_spec_enabled and values_differ:
        lost.append("spec.enabled (spec.schedule.enabled replaces it)")
    return lost


def _is_v1alpha1_machine(body: Mapping[str, Any]) -> bool:
    return (body.get("apiVersion"), body.get("kind")) == (OLD_API_VERSION, MACHINE_KIND)


def _has_own_schedule(body: Mapping[str, Any]) -> bool:
    return _is_v1alpha1_machine(body) and "kind" not in mapping_field(mapping_field(body, "spec"), "schedule")


def _is_prometheus(body: Mapping[str, Any]) -> bool:
    return (body["apiVersion"], body["kind"]) == (PROMETHEUS.api_version, PROMETHEUS.name)


def without_credentials(body: Mapping[str, Any]) -> tuple[Mapping[str, Any], Remark | None]:
    """Return `body` without Prometheus credentials, and the flags that the provider needs, if any.

    `body` must be valid. `spec.url` stays: without it, the query would go to the server in the provider's
    flags, which may be another one.
    """
    if not _is_prometheus(body):
        return body, None
    flags = decode_valid(body["spec"], PrometheusSpec).flags()
    metadata = body["metadata"]
    spec = {key: value for key, value in body["spec"].items() if key not in CREDENTIAL_FIELDS}
    name = "/".join(filter(None, (metadata.get("namespace"), metadata["name"])))
    step = info("ProviderNeedsFlags", f"{PROMETHEUS.name} {name}", f"start `5spot provider run` with {flags}")
    return {**body, "spec": spec}, step if flags else None


def _split_off_schedule(body: Mapping[str, Any], origin: Origin) -> Iterator[Document]:
    metadata = mapping_field(body, "metadata")
    spec = mapping_field(body, "spec")
    window = dict(mapping_field(spec, "schedule"))
    # `spec.schedule.enabled` disabled the whole machine, so it moves to the machine's `spec.enabled`.
    enabled = window.pop("enabled", True)
    name = metadata.get("name")
    name_and_namespace = {key: metadata[key] for key in ("name", "namespace") if key in metadata}
    schedule = {
        "apiVersion": TIME_BASED.api_version,
        "kind": TIME_BASED.name,
        "metadata": name_and_namespace,
        "spec": window,
    }
    yield Document(schedule, _origin_after_move(origin, new_path="spec", old_path="spec.schedule"))
    reference = {"apiVersion": TIME_BASED.api_version, "kind": TIME_BASED.name, "name": name}
    machine = {
        "apiVersion": MACHINE_API_VERSION,
        "kind": MACHINE_KIND,
        "metadata": _manifest_metadata(metadata),
        "spec": {**spec, "schedule": reference, **({} if enabled is True else {"enabled": enabled})},
    }
    yield Document(
        machine, _origin_after_move(origin, new_path="spec.enabled", old_path="spec.schedule.enabled")
    )


def _manifest_metadata(metadata: Mapping[str, Any]) -> dict[str, Any]:
    """Return only the metadata that belongs in a manifest; the API server and controllers write the rest."""
    kept = {key: metadata[key] for key in _MANIFEST_METADATA_KEYS if key in metadata}
    if LAST_APPLIED in mapping_field(kept, "annotations"):
        kept["annotations"] = {
            key: value for key, value in kept["annotations"].items() if key != LAST_APPLIED
        }
        if not kept["annotations"]:
            del kept["annotations"]
    return kept


def _origin_after_move(origin: Origin, new_path: str, old_path: str) -> Origin:
    """Return an origin that looks up a field under the path `new_path` at the old manifest's path `old_path`.

    The conversion moves fields, but an error must name the line in the file that the user wrote.
    """

    def line_of(field: str) -> int:
        if field.startswith(new_path):
            field = old_path + field.removeprefix(new_path)
        return origin.line_of(field)

    return Origin(file=origin.file, line_of=line_of)
