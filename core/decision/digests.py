"""Digests that show whether a spec was edited since its objects were created, or since its dry run.

Each object's annotation `created-from` has the *field digests* of its spec: `field=digest`, separated by
spaces. A comparison of the objects with the spec would show no edit, because CAPI providers add defaults.

Digests are BLAKE2. Where Python refuses that, as in RHEL's FIPS mode, they are SHA-256, and the keys of the
field digests and the digest of a whole spec begin with `sha256:`. Digests of two kinds say nothing about an
edit. Each release compares only the fields that have the same key on both sides.
"""

import functools
import hashlib
import json
import sys
from collections.abc import Mapping
from typing import Any, Final

from fivespot.core import names
from fivespot.core.api.machine_spec import EmbeddedMetadata, EmbeddedTemplate, ScheduledMachineSpec
from fivespot.core.api.packed import unpacked

BOOTSTRAP: Final = "bootstrapSpec"
INFRASTRUCTURE: Final = "infrastructureSpec"

_CLUSTER: Final = "clusterName"
_SHA256: Final = "sha256:"
_BYTES: Final = 6
_canonical_json: Final = json.JSONEncoder(sort_keys=True, separators=(",", ":"), default=str).encode


def made_of(spec: ScheduledMachineSpec) -> str:
    """Return the digests of the spec fields that a Machine is created from, and that it cannot update."""
    fields = (
        (_CLUSTER, spec.cluster_name),
        (BOOTSTRAP, _content(spec.bootstrap_spec)),
        (INFRASTRUCTURE, _content(spec.infrastructure_spec)),
        ("version", spec.version),
        ("failureDomain", spec.failure_domain),
    )
    return " ".join(_digest(value, label=f"{name}=") for name, value in fields)


def spec_digest(spec: ScheduledMachineSpec, field_digests: str) -> str:
    """Return one digest of all user input to the three objects. When it changes, the spec needs a dry run."""
    template = spec.machine_template or EmbeddedMetadata()
    return sys.intern(_digest([field_digests, template.labels, template.annotations]))


def are_of_one_kind(digest: str, other: str) -> bool:
    """Whether two results of `spec_digest` come from the same hash function."""
    return digest.startswith(_SHA256) == other.startswith(_SHA256)


def digests_for_dependent(field_digests: str, *fields: str) -> str:
    """Keep only `fields` and the Cluster's name, so that other edits do not outdate the object."""
    return " ".join(
        f"{key}={digest}"
        for key, digest in _parse_digests(field_digests).items()
        if key.removeprefix(_SHA256) in (_CLUSTER, *fields)
    )


def changed_spec_fields(present_digests: str, annotations: Mapping[str, str]) -> tuple[str, ...]:
    """Return the names of the spec fields that have changed since an object was created.

    The result is empty if the object has no digests, or if `present_digests` is empty: the spec is invalid.
    """
    digests_at_creation = annotations.get(names.CREATED_FROM_ANNOTATION)
    if not present_digests or not digests_at_creation or digests_at_creation == present_digests:
        return ()
    return _changed_fields(present_digests, digests_at_creation)


@functools.lru_cache(maxsize=256)
def _changed_fields(present_digests: str, digests_at_creation: str) -> tuple[str, ...]:
    before = _parse_digests(digests_at_creation)
    now = _parse_digests(present_digests)
    return tuple(
        key.removeprefix(_SHA256) for key, digest in now.items() if before.get(key, digest) != digest
    )


def _parse_digests(text: str) -> dict[str, str]:
    entries = (entry.partition("=") for entry in text.split())
    return {key: digest for key, _, digest in entries}


def _content(embedded: EmbeddedTemplate) -> list[Any]:
    meta = embedded.metadata
    return [embedded.api_version, embedded.kind, meta.labels, meta.annotations, unpacked(embedded.spec)]


def _digest(value: Any, label: str = "") -> str:
    content = _canonical_json(value).encode("utf-8", "backslashreplace")
    try:
        return label + hashlib.blake2b(content, digest_size=_BYTES).hexdigest()
    except AttributeError, TypeError, ValueError:  # it is not built in, takes no size, or is forbidden
        return _SHA256 + label + hashlib.sha256(content).digest()[:_BYTES].hex()
