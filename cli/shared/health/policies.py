"""Read the admission policies of a cluster, and their bindings."""

from collections.abc import Iterable
from typing import Final

from fivespot.adapters.kube.client.errors import ApiError, Forbidden
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Resource
from fivespot.cli.shared.fleets.server_time import sandbox_time
from fivespot.cli.shared.health.rules.admission import ShippedPolicy, check_enforcement, partly_installed
from fivespot.cli.shared.health.unchecked import could_not_check
from fivespot.core.kubernetes.bodies import name_of
from fivespot.core.public.remarks import Remark, info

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


async def policies_named(gateway: Gateway, name: str) -> list[str]:
    """Return `kind/name` of each policy and binding whose name contains `name`; none if they cannot be read.

    A kustomization may have added a prefix or suffix to the name.
    """
    try:
        found = [(kind, name_of(each)) for kind in _KINDS for each in (await gateway.list(kind)).each()]
    except ApiError:
        return []
    return [f"{kind.kind.lower()}/{whole_name}" for kind, whole_name in found if name in whole_name]


async def admission_policies(
    gateway: Gateway,
    shipped: Iterable[ShippedPolicy],
    subject: str,
    *,
    as_controller: bool,
    optional: bool = False,
) -> list[Remark]:
    """Check that the cluster enforces the admission policies that 5-Spot ships.

    `as_controller` says that the check runs with the controller's account. That account needs no permission
    to read policies, so a refusal is no problem then. With `optional`, this installation does not need the
    policies, and each is checked only if it exists.
    """
    try:
        policies, bindings = [list((await gateway.list(kind)).each()) for kind in _KINDS]
    except ApiError as error:
        if as_controller and isinstance(error, Forbidden):
            return [info("CheckSkipped", subject, "not checked: only other accounts may read them")]
        is_sandbox = await sandbox_time(gateway) is not None
        # The sandbox imitates an API server without admission policies, so it needs no check.
        return [] if is_sandbox else [could_not_check(subject, error)]
    wanted = partly_installed(shipped, [*policies, *bindings]) if optional else shipped
    return check_enforcement(wanted, policies, bindings, subject) if wanted else []
