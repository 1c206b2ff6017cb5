"""Converts machines of finos/5-spot `v1alpha1`, and old PrometheusSpotSchedules that name their server."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Final

from fivespot.core.api.codec import decode_valid
from fivespot.core.api.kinds import PROMETHEUS, TIME_BASED
from fivespot.core.api.providers import PrometheusSpec
from fivespot.core.decision.reading.fields import part
from fivespot.core.deprecated.prometheus import CREDENTIAL_FIELDS
from fivespot.core.names import LAST_APPLIED, MACHINE_API_VERSION, MACHINE_KIND, OLD_API_VERSION
from fivespot.core.tools.fleet import Document, Origin

_OF_A_MANIFEST: Final = ("name", "namespace", "labels", "annotations")


def migrate(documents: Iterable[Document]) -> Iterator[Document]:
    """Yield a schedule and a machine for each ScheduledMachine of `v1alpha1`, and other documents unchanged.

    The schedule has the name of its machine. Nothing is checked here: values that were invalid stay invalid.
    """
    for document in documents:
        body = document.body
        if body.get("apiVersion") != OLD_API_VERSION or body.get("kind") != MACHINE_KIND:
            yield document
        elif "kind" in part(part(body, "spec"), "schedule"):
            # The machine refers to a schedule already, so only its version is old.
            yield Document({**body, "apiVersion": MACHINE_API_VERSION}, document.origin)
        else:
            yield from _split(body, document.origin)


def without_credentials(body: Mapping[str, Any]) -> tuple[Mapping[str, Any], str]:
    """Return a valid document without Prometheus credentials, and a note on the flags that it needs, or "".

    `url` stays: without it, the query would be sent to whichever server the operator has named.
    """
    if (body["apiVersion"], body["kind"]) != (PROMETHEUS.api_version, PROMETHEUS.name):
        return body, ""
    flags, metadata = decode_valid(body["spec"], PrometheusSpec).flags(), body["metadata"]
    spec = {key: value for key, value in body["spec"].items() if key not in CREDENTIAL_FIELDS}
    name = "/".join(filter(None, (metadata.get("namespace"), metadata["name"])))
    note = f"{PROMETHEUS.name} {name}: start `5spot provider run` with {flags}" if flags else ""
    return {**body, "spec": spec}, note


def _split(body: Mapping[str, Any], origin: Origin) -> Iterator[Document]:
    metadata, spec = part(body, "metadata"), part(body, "spec")
    window = dict(part(spec, "schedule"))
    # This switch was the machine's: it disabled the machine, whatever the hours were.
    enabled = window.pop("enabled", True)
    name = metadata.get("name")
    place = {key: metadata[key] for key in ("name", "namespace") if key in metadata}
    schedule = {
        "apiVersion": TIME_BASED.api_version,
        "kind": TIME_BASED.name,
        "metadata": place,
        "spec": window,
    }
    yield Document(schedule, _below(origin, "spec", "spec.schedule"))
    reference = {"apiVersion": TIME_BASED.api_version, "kind": TIME_BASED.name, "name": name}
    machine = {
        "apiVersion": MACHINE_API_VERSION,
        "kind": MACHINE_KIND,
        "metadata": _manifest_metadata(metadata),
        "spec": {**spec, "schedule": reference, **({} if enabled is True else {"enabled": enabled})},
    }
    yield Document(machine, _below(origin, "spec.enabled", "spec.schedule.enabled"))


def _manifest_metadata(metadata: Mapping[str, Any]) -> dict[str, Any]:
    """Return what belongs into a manifest; the API server and controllers write the rest."""
    kept = {key: metadata[key] for key in _OF_A_MANIFEST if key in metadata}
    if LAST_APPLIED in part(kept, "annotations"):
        kept["annotations"] = {
            key: value for key, value in kept["annotations"].items() if key != LAST_APPLIED
        }
        if not kept["annotations"]:
            del kept["annotations"]
    return kept


def _below(origin: Origin, new: str, old: str) -> Origin:
    """Return an origin that finds fields below `new` where the old manifest has them, below `old`."""

    def line_of(field: str) -> int:
        return origin.line_of(old + field.removeprefix(new) if field.startswith(new) else field)

    return Origin(file=origin.file, line_of=line_of)
