"""The kinds that the server knows, built in or from CustomResourceDefinitions, and how each behaves."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

from fivespot.cli.sandbox.apiserver.errors import NotServed, NotUnderstood, Object, label, no_such_path

type Path = tuple[str, ...]
"""Field names from the top of an object, without list indexes."""

type Merging = Literal["set"] | tuple[str, ...]
"""How a strategic merge patch merges a list: as a set, or by the keys of its items."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ApiKind:
    """One kind in all its versions.

    Attributes:
        versions: the served versions, the preferred one first.
        status: the versions in which status is a subresource.
        fields: the top-level fields of a built-in kind, except apiVersion, kind and metadata.
        generation: whether metadata.generation grows when anything but metadata and status changes.
        unconditional: whether an update may omit the resourceVersion.
        created_on_update: whether PUT creates a missing object.
        created_with_status: whether POST keeps the status despite its subresource, as a kubelet needs.
        selectable: the fields that field selectors may name.
        merging: the lists of built-in kinds that a strategic merge patch merges. It replaces all others.
        schemas: the OpenAPI schemas of a custom kind, by version.
        columns: the `additionalPrinterColumns` of custom kinds, by version.
        short: short names for kubectl.
        categories: the names of groups of kinds for `kubectl get`, such as `all`.
        stored_as: the kind in whose form the objects are stored, as `plural.group`; empty for the kind's own.
    """

    group: str
    plural: str
    kind: str
    singular: str
    namespaced: bool
    versions: tuple[str, ...] = ("v1",)
    status: frozenset[str] = frozenset()
    custom: bool = False
    fields: frozenset[str] = frozenset()
    generation: bool = False
    unconditional: bool = True
    created_on_update: bool = False
    created_with_status: bool = False
    selectable: frozenset[str] = frozenset({"metadata.name", "metadata.namespace"})
    merging: Mapping[Path, Merging] = field(default_factory=dict)
    schemas: Mapping[str, Object] = field(default_factory=dict)
    columns: Mapping[str, Sequence[Object]] = field(default_factory=dict)
    short: tuple[str, ...] = ()
    categories: tuple[str, ...] = ()
    stored_as: str = ""

    @property
    def label(self) -> str:
        """The name under which the store has the objects: `plural.group`, or the plural in the core group."""
        return self.stored_as or label(self.group, self.plural)

    def api_version(self, version: str) -> str:
        """Return `group/version`, or the version in the core group."""
        return f"{self.group}/{version}" if self.group else version


_CONDITIONS: dict[Path, Merging] = {("status", "conditions"): ("type",)}
_META: dict[Path, Merging] = {("metadata", "finalizers"): "set", ("metadata", "ownerReferences"): ("uid",)}
_V1 = frozenset({"v1"})
_SPEC_AND_STATUS = frozenset({"spec", "status"})


def _selectable_metadata(*, namespaced: bool) -> frozenset[str]:
    return frozenset({"metadata.name", "metadata.namespace"} if namespaced else {"metadata.name"})


def _built_in(
    group: str, plural: str, kind: str, *fields: str, namespaced: bool = True, **more: Any
) -> ApiKind:
    """Describe a built-in kind, with the merge keys and field selectors that all kinds have."""
    merging = {**_META, **more.pop("merging", {})}
    selectable = _selectable_metadata(namespaced=namespaced).union(more.pop("selectable", ()))
    return ApiKind(
        group=group,
        plural=plural,
        kind=kind,
        singular=kind.lower(),
        namespaced=namespaced,
        fields=frozenset(fields),
        merging=merging,
        selectable=selectable,
        **more,
    )


NAMESPACE = _built_in(
    "",
    "namespaces",
    "Namespace",
    *_SPEC_AND_STATUS,
    namespaced=False,
    short=("ns",),
    status=_V1,
    selectable={"status.phase"},
    merging=_CONDITIONS,
)
NODE = _built_in(
    "",
    "nodes",
    "Node",
    *_SPEC_AND_STATUS,
    namespaced=False,
    short=("no",),
    status=_V1,
    created_with_status=True,
    selectable={"spec.unschedulable"},
    merging={("spec", "podCIDRs"): "set", **_CONDITIONS},
)
POD = _built_in(
    "",
    "pods",
    "Pod",
    *_SPEC_AND_STATUS,
    short=("po",),
    status=_V1,
    generation=True,
    selectable={"spec.nodeName", "status.phase"},
    merging={("spec", "containers"): ("name",), **_CONDITIONS},
)
BUDGET = _built_in(
    "policy",
    "poddisruptionbudgets",
    "PodDisruptionBudget",
    *_SPEC_AND_STATUS,
    short=("pdb",),
    status=_V1,
    generation=True,
    unconditional=False,
    merging=_CONDITIONS,
)
CRD = _built_in(
    "apiextensions.k8s.io",
    "customresourcedefinitions",
    "CustomResourceDefinition",
    *_SPEC_AND_STATUS,
    namespaced=False,
    short=("crd", "crds"),
    status=_V1,
    generation=True,
    unconditional=False,
)
_EVENT_FIELDS = (
    "eventTime series reportingController reportingInstance action reason regarding related note type "
    "deprecatedSource deprecatedFirstTimestamp deprecatedLastTimestamp deprecatedCount"
)
CORE_EVENT = _built_in(
    "",
    "events",
    "Event",
    stored_as="events.events.k8s.io",
    short=("ev",),
    selectable={
        "involvedObject.kind",
        "involvedObject.namespace",
        "involvedObject.name",
        "involvedObject.uid",
        "involvedObject.apiVersion",
        "involvedObject.resourceVersion",
        "involvedObject.fieldPath",
        "reason",
        "reportingComponent",
        "type",
    },
)
_BUILT_IN = (
    NAMESPACE,
    NODE,
    POD,
    _built_in("", "configmaps", "ConfigMap", "data", "binaryData", short=("cm",)),
    _built_in("", "secrets", "Secret", "data", "stringData", "type", selectable={"type"}),
    _built_in(
        "events.k8s.io",
        "events",
        "Event",
        *_EVENT_FIELDS.split(),
        created_on_update=True,
        short=("ev",),
    ),
    CORE_EVENT,
    _built_in("coordination.k8s.io", "leases", "Lease", "spec", unconditional=False, created_on_update=True),
    _built_in(
        "apps", "daemonsets", "DaemonSet", *_SPEC_AND_STATUS, status=_V1, generation=True, short=("ds",)
    ),
    BUDGET,
    CRD,
    _built_in(
        "", "persistentvolumes", "PersistentVolume", "spec", namespaced=False, status=_V1, short=("pv",)
    ),
    _built_in(
        "storage.k8s.io", "volumeattachments", "VolumeAttachment", "spec", namespaced=False, status=_V1
    ),
)


class Kinds:
    """The kinds that the server serves now."""

    def __init__(self) -> None:
        self._kinds = {label(kind.group, kind.plural): kind for kind in _BUILT_IN}

    def __iter__(self) -> Iterator[ApiKind]:
        return iter(list(self._kinds.values()))

    def find(self, group: str, version: str, plural: str) -> ApiKind | None:
        """Return the kind at a path, or None if it is not served in that version."""
        kind = self._kinds.get(label(group, plural))
        return kind if kind and version in kind.versions else None

    def serve(self, crd: Object) -> None:
        """Serve the kind of a definition. It replaces an earlier definition with the same name."""
        kind = kind_of(crd)
        self._kinds[kind.label] = kind

    def drop(self, name: str) -> None:
        """Stop serving a custom kind."""
        self._kinds.pop(name, None)

    def groups(self) -> dict[str, list[str]]:
        """Return the versions of each group except the core group, the preferred version first."""
        found: dict[str, set[str]] = {}
        for kind in self._kinds.values():
            if kind.group and kind.versions:
                found.setdefault(kind.group, set()).update(kind.versions)
        return {
            group: sorted(versions, key=_version_priority, reverse=True) for group, versions in found.items()
        }

    def in_version(self, group: str, version: str) -> list[ApiKind]:
        """Return the kinds that a group serves in a version."""
        return [kind for kind in self._kinds.values() if kind.group == group and version in kind.versions]

    def unknown_path(self, group: str) -> Exception:
        """Return the 404 for an unknown path: a Status in built-in groups, plain text elsewhere."""
        built_in = any(kind.group == group and not kind.custom for kind in self)
        return no_such_path() if built_in else NotServed()


def kind_of(crd: Object) -> ApiKind:
    """Return the kind that a CRD defines. Raise NotUnderstood if it uses a feature that the server lacks."""
    spec = crd["spec"]
    names = spec["names"]
    _refuse_unsupported_features(spec)
    served = [version for version in spec["versions"] if version["served"]]
    versions_with_status = frozenset(
        version["name"] for version in served if "status" in (version.get("subresources") or {})
    )
    return ApiKind(
        group=spec["group"],
        plural=names["plural"],
        kind=names["kind"],
        singular=names.get("singular") or names["kind"].lower(),
        namespaced=spec["scope"] == "Namespaced",
        versions=tuple(sorted((version["name"] for version in served), key=_version_priority, reverse=True)),
        status=versions_with_status,
        custom=True,
        generation=True,
        unconditional=False,
        selectable=_selectable_metadata(namespaced=spec["scope"] == "Namespaced"),
        schemas={version["name"]: version["schema"]["openAPIV3Schema"] for version in served},
        columns={version["name"]: version.get("additionalPrinterColumns") or [] for version in served},
        short=tuple(names.get("shortNames") or ()),
        categories=tuple(names.get("categories") or ()),
    )


def _refuse_unsupported_features(crd_spec: Object) -> None:
    conversion = crd_spec.get("conversion") or {}
    strategy = conversion.get("strategy", "None")
    if strategy != "None":
        raise NotUnderstood(f"conversion by {strategy}")
    for version in crd_spec["versions"]:
        subresources = set(version.get("subresources") or {})
        unsupported = (subresources - {"status"}) | ({"selectableFields"} & set(version))
        if unsupported:
            raise NotUnderstood(f"{unsupported} in the definition of {crd_spec['names']['kind']}")


def _version_priority(version: str) -> tuple[int, int, int, str]:
    """Return a key for the real server's order: v2, v1, v1beta2, v1beta1, v1alpha1, others; highest first."""
    if match := re.fullmatch(r"v([1-9][0-9]*)(?:(alpha|beta)([1-9][0-9]*))?", version):
        major, stage, stage_number = match.groups()
        maturity = {None: 3, "beta": 2, "alpha": 1}[stage]
        return maturity, int(major), int(stage_number or 0), version
    return 0, 0, 0, version
