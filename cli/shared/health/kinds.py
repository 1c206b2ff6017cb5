"""Check the CRD of one of our kinds, for `doctor` and for the start of the controller."""

from typing import Any

from fivespot.adapters.kube.client.errors import ApiError, Forbidden, KindNotServed, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CRDS, Resource
from fivespot.cli.shared.health.rules import checks
from fivespot.cli.shared.health.unchecked import could_not_check
from fivespot.core.api.kinds import Kind
from fivespot.core.public.remarks import Remark


async def examine_kind(gateway: Gateway, kind: Kind, *, needed: bool) -> Remark:
    """Check whether the cluster serves a kind of ours, with all of its fields.

    `needed` says whether the fleet uses the kind, which decides how serious its absence is.
    """
    try:
        served = await gateway.resolve(kind.group, kind.name, kind.version)
        if served.version == kind.version:
            return checks.kind_installed(kind, await _read_crd(gateway, served))
    except KindNotServed:
        pass
    except ApiError as error:
        return could_not_check(kind.name, error)
    return checks.kind_missing(kind, needed=needed)


async def _read_crd(gateway: Gateway, resource: Resource) -> Any:
    """Return the CRD of a kind; None if we may not read it, or if the kind has none."""
    try:
        return await gateway.get(CRDS, None, resource.label)
    except Forbidden, NotFound:
        return None
