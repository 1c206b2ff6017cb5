"""Read the admission policies of a cluster, and their bindings."""

from typing import Final

from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.kube.client.resources import Resource
from fivespot.cli.shared.connection import Connection
from fivespot.cli.shared.health.rules.admission import StoredPolicies
from fivespot.core.kubernetes.bodies import name_of

_GROUP: Final = "admissionregistration.k8s.io"
_KINDS: Final = (
    Resource(_GROUP, "v1", "validatingadmissionpolicies", "ValidatingAdmissionPolicy", namespaced=False),
    Resource(
        _GROUP,
        "v1",
        "validatingadmissionpolicybindings",
        "ValidatingAdmissionPolicyBinding",
        namespaced=False,
    ),
)


async def read_policies(connection: Connection) -> StoredPolicies:
    """Return all ValidatingAdmissionPolicies, and their bindings."""
    return StoredPolicies(*[(await connection.listed(kind)).items for kind in _KINDS])


async def policies_named(connection: Connection, name: str) -> list[str]:
    """Return `kind/name` of each policy and binding whose name contains `name`; none if they cannot be read.

    A kustomization may have added a prefix or suffix to the name.
    """
    try:
        stored = await read_policies(connection)
    except ApiError:
        return []
    found = [(kind, name_of(each)) for kind, bodies in zip(_KINDS, stored, strict=True) for each in bodies]
    return [f"{kind.kind.lower()}/{whole_name}" for kind, whole_name in found if name in whole_name]
