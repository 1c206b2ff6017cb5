"""The kinds that this project defines, and the CustomResourceDefinition of each."""

import functools
from typing import Any, Final

import attrs

from fivespot.core.api import providers
from fivespot.core.api.allowed import DEFAULT_GROUPS, AllowedGroups, narrowed
from fivespot.core.api.openapi import openapi
from fivespot.core.api.scheduled_machine import ScheduledMachine
from fivespot.core.api.schedules import CapitalMarketsSpec, TimeBasedSpec
from fivespot.core.api.schema import Schema, Type, schema_of
from fivespot.core.names import MACHINE_GROUP, MACHINE_KIND, MACHINE_VERSION, PROVIDER_GROUP, PROVIDER_VERSION


@attrs.frozen(kw_only=True)
class PrinterColumn:
    """A column of `kubectl get`. Only `-o wide` shows one that is `wide`."""

    name: str
    path: str
    type: str = "string"
    wide: bool = False


@attrs.frozen(kw_only=True)
class Kind:
    """One kind: its names for the API server, and its attrs model.

    Attributes:
        model: the attrs class of the whole object; for a provider, the class of its spec.
        allowed: API groups of the objects that it may embed; None if it embeds none.
    """

    group: str
    version: str
    name: str
    plural: str
    short: str
    model: type
    columns: tuple[PrinterColumn, ...]
    allowed: AllowedGroups | None = None

    @property
    def api_version(self) -> str:
        """`group/version`."""
        return f"{self.group}/{self.version}"

    @property
    def schema(self) -> Schema:
        """The schema tree of the whole object, without `apiVersion`, `kind` and `metadata`."""
        return _object_schema(self.model, self.allowed)


@functools.cache
def _object_schema(model: type, allowed: AllowedGroups | None) -> Schema:
    schema = schema_of(model)
    if model is ScheduledMachine:
        return narrowed(schema, allowed or DEFAULT_GROUPS)
    status = attrs.evolve(schema_of(providers.ProviderStatus), description="The observed state.")
    return Schema(
        type=Type.OBJECT,
        description=schema.description,
        required=("spec",),
        properties={"spec": attrs.evolve(schema, description="The desired state."), "status": status},
    )


_AGE: Final = PrinterColumn(name="Age", path=".metadata.creationTimestamp", type="date")


def _provider_kind(name: str, plural: str, short: str, spec: type, *extra_columns: PrinterColumn) -> Kind:
    return Kind(
        group=PROVIDER_GROUP,
        version=PROVIDER_VERSION,
        name=name,
        plural=plural,
        short=short,
        model=spec,
        columns=(
            PrinterColumn(name="Active", path=".status.active", type="boolean"),
            *extra_columns,
            PrinterColumn(name="NextTransition", path=".status.nextTransitionTime"),
            _AGE,
        ),
    )


_ENABLED: Final = PrinterColumn(name="Enabled", path=".spec.enabled", type="boolean")
_TIMEZONE: Final = PrinterColumn(name="Timezone", path=".spec.timezone")

SCHEDULED_MACHINE: Final = Kind(
    group=MACHINE_GROUP,
    version=MACHINE_VERSION,
    name=MACHINE_KIND,
    plural="scheduledmachines",
    short="sm",
    model=ScheduledMachine,
    allowed=DEFAULT_GROUPS,
    columns=(
        PrinterColumn(name="Phase", path=".status.phase"),
        PrinterColumn(name="Ready", path=".status.ready", type="boolean"),
        PrinterColumn(name="InSchedule", path=".status.inSchedule", type="boolean"),
        _ENABLED,
        PrinterColumn(name="Schedule", path=".spec.schedule.kind"),
        PrinterColumn(name="Reason", path=".status.decidedBy"),
        PrinterColumn(name="Next", path=".status.nextTransition"),
        PrinterColumn(name="KillSwitch", path=".spec.killSwitch", type="boolean"),
        _AGE,
        PrinterColumn(name="ScheduleName", path=".spec.schedule.name", wide=True),
        PrinterColumn(name="Node", path=".status.nodeRef.name", wide=True),
        PrinterColumn(name="AsWanted", path='.status.conditions[?(@.type=="AsWanted")].status'),
    ),
)
TIME_BASED: Final = _provider_kind(
    "TimeBasedSpotSchedule",
    "timebasedspotschedules",
    "tbss",
    TimeBasedSpec,
    _ENABLED,
    _TIMEZONE,
)
CAPITAL_MARKETS: Final = _provider_kind(
    "CapitalMarketsSchedule", "capitalmarketsschedules", "cms", CapitalMarketsSpec, _TIMEZONE
)
MANUAL: Final = _provider_kind("ManualSpotSchedule", "manualspotschedules", "mss", providers.ManualSpec)
COMPOSITE: Final = _provider_kind(
    "CompositeSpotSchedule", "compositespotschedules", "css", providers.CompositeSpec
)
PROMETHEUS: Final = _provider_kind(
    "PrometheusSpotSchedule", "prometheusspotschedules", "pss", providers.PrometheusSpec
)

KINDS: Final = (SCHEDULED_MACHINE, TIME_BASED, CAPITAL_MARKETS, MANUAL, COMPOSITE, PROMETHEUS)
SCHEDULE_KINDS: Final = (TIME_BASED.name, CAPITAL_MARKETS.name)
"""The provider kinds whose answer the schedule engine computes."""


@functools.cache
def scheduled_machine(allowed: AllowedGroups) -> Kind:
    """Return the kind ScheduledMachine, whose spec may embed objects of the `allowed` API groups."""
    return attrs.evolve(SCHEDULED_MACHINE, allowed=allowed)


@functools.cache
def kinds(allowed: AllowedGroups) -> tuple[Kind, ...]:
    """Return all kinds of 5-Spot. A ScheduledMachine may embed objects of the `allowed` API groups."""
    return tuple(scheduled_machine(allowed) if kind is SCHEDULED_MACHINE else kind for kind in KINDS)


def kind_of(api_version: str, kind: str) -> Kind | None:
    """Return the kind with this name and group, in any version; None if it is not ours."""
    group = api_version.rpartition("/")[0]
    return next((known for known in KINDS if known.group == group and known.name == kind), None)


INSTALL_CRDS: Final = "5spot crds | kubectl apply --server-side -f -"

_CLUSTERCTL_MOVE_LABELS: Final = ("clusterctl.cluster.x-k8s.io", "clusterctl.cluster.x-k8s.io/move-hierarchy")
"""Labels of a CRD. With both, `clusterctl move` takes its objects and all that they own (ADR/0038)."""

_NO_PRUNE_ANNOTATIONS: Final = {
    "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
    "helm.sh/resource-policy": "keep",
    "kustomize.toolkit.fluxcd.io/prune": "disabled",
}
"""Annotations that keep Argo CD, Helm and Flux from deleting a CRD, and the fleet with it."""


def crd(kind: Kind) -> dict[str, Any]:
    """Return the CustomResourceDefinition of a kind, ready to be applied."""
    schema = openapi(kind.schema)
    schema["properties"] = {
        "apiVersion": {"type": "string"},
        "kind": {"type": "string"},
        # A CEL validation rule has `metadata.name` as its `fieldPath`, so the schema must list that field.
        "metadata": {"type": "object", "properties": {"name": {"type": "string"}}},
        **schema["properties"],
    }
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {
            "name": f"{kind.plural}.{kind.group}",
            "labels": dict.fromkeys(_CLUSTERCTL_MOVE_LABELS, ""),
            "annotations": dict(_NO_PRUNE_ANNOTATIONS),
        },
        "spec": {
            "group": kind.group,
            "scope": "Namespaced",
            "names": {
                "plural": kind.plural,
                "singular": kind.name.lower(),
                "kind": kind.name,
                "listKind": f"{kind.name}List",
                "shortNames": [kind.short],
                "categories": ["fivespot"],
            },
            "versions": [
                {
                    "name": kind.version,
                    "served": True,
                    "storage": True,
                    "subresources": {"status": {}},
                    "additionalPrinterColumns": [_crd_column(column) for column in kind.columns],
                    "schema": {"openAPIV3Schema": schema},
                }
            ],
        },
    }


def _crd_column(column: PrinterColumn) -> dict[str, Any]:
    priority = {"priority": 1} if column.wide else {}
    return {"name": column.name, "type": column.type, "jsonPath": column.path, **priority}
