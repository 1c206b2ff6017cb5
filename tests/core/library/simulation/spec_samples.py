"""Values for each field of a machine's spec, and manifests with them."""

from fivespot.core.decision.reading import read_machine
from fivespot.core.library.simulation.shortcuts import FIELDS
from tests.support import builders
from tests.support.desks import plain_desk

WAYS = {"Cluster API": builders.scheduled_machine, "plain Node": plain_desk}
AGENT = {"killIfCommands": ["java"]}
TAINT = {"key": "example.com/role", "effect": "NoSchedule"}
SAMPLES = {
    "schedule.apiVersion": ["spotschedules.5spot.finos.org/v1"],
    "schedule.kind": ["CompositeSpotSchedule"],
    "schedule.name": ["missing"],
    "enabled": [False],
    "node.name": ["pc-9"],
    "clusterName": ["other"],
    "bootstrapSpec.apiVersion": ["bootstrap.cluster.x-k8s.io/v1beta2"],
    "bootstrapSpec.kind": ["KubeadmConfig"],
    "bootstrapSpec.metadata.labels": [{"room": "7"}],
    "bootstrapSpec.metadata.annotations": [{"room": "7"}],
    "bootstrapSpec.spec": [{"version": "v1.33.0+k0s.0"}],
    "infrastructureSpec.apiVersion": ["infrastructure.cluster.x-k8s.io/v1beta2"],
    "infrastructureSpec.kind": ["Metal3Machine"],
    "infrastructureSpec.metadata.labels": [{"room": "7"}],
    "infrastructureSpec.metadata.annotations": [{"room": "7"}],
    "infrastructureSpec.spec": [{"pool": "desks"}],
    "machineTemplate.labels": [{"room": "7"}],
    "machineTemplate.annotations": [{"room": "7"}],
    "version": ["v1.33.0"],
    "failureDomain": ["floor-2"],
    "priority": [0, 255],
    "gracefulShutdownTimeout": ["0s", "20s", "24h"],
    "nodeDrainTimeout": ["0s", "20s", "24h"],
    "onDrainTimeout": ["Hold"],
    "killSwitch": [True],
    "killIfCommands": [["java"]],
    "reclaim.rejoinAfter": ["25m", "24h"],
    "reclaim.rejoin": ["NextWindow"],
    "reclaim.ownerFirst": [True],
    "reclaim.requireAgent": [True],
    "reclaim.awayFor": ["10m", "0s", "3h"],
    "reclaim.keepAwake": [True],
    "reclaim.wakeUp": [True],
    "reclaim.onUnlock": [True],
    "reclaim.onLoad": ["500m"],
    "notice": ["30m", "20h"],
    "nodeTaints.key": ["example.com/desk"],
    "nodeTaints.value": ["lent"],
    "nodeTaints.effect": ["NoExecute", "PreferNoSchedule"],
    "kubeconfigSecretRef.name": ["grid"],
    "kubeconfigSecretRef.key": ["config"],
}
"""Values with which a field has an effect. Add those of a new field."""
NEEDS = {
    "reclaim.ownerFirst": AGENT,
    "reclaim.requireAgent": AGENT,
    "reclaim.awayFor": AGENT,
    "reclaim.onLoad": {"reclaim": {"awayFor": "10m"}},
    "reclaim.keepAwake": AGENT,
    "reclaim.wakeUp": AGENT | {"reclaim": {"keepAwake": True}},
    "kubeconfigSecretRef.key": {"kubeconfigSecretRef": {"name": "grid"}},
    **{name: {"nodeTaints": [TAINT]} for name in FIELDS if name.startswith("nodeTaints.")},
}
"""What else a spec needs to be valid with a field."""


def with_field(way, name, field, value):
    path = field.replace("nodeTaints.", "nodeTaints[0].")
    return builders.changed(WAYS[way](name, **NEEDS.get(field, {})), {f"spec.{path}": value})


def ways_with(field):
    """Return the ways that accept the field."""
    sample = SAMPLES[field][0]
    return [way for way in WAYS if read_machine(with_field(way, "desk-1", field, sample)).spec is not None]
