"""The dry run of a machine's three objects. `spec_check.py` in the core has the rules."""

import asyncio
from collections import deque
from datetime import datetime
from typing import Final

from fivespot.adapters.kube.client.errors import AlreadyExists, ApiError, Forbidden, Invalid, KindNotServed
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.control.machine.management_writes import resource_for, send_create
from fivespot.core.api.machine_status import SpecCheck
from fivespot.core.decision.actions import Create
from fivespot.core.decision.cluster_api.manifest import creations
from fivespot.core.decision.cluster_api.spec_check import (
    DryRunError,
    field_names,
    passed_short_check,
    result_of,
    sole_create_to_dry_run,
)
from fivespot.core.decision.observation import MachineView, Observation
from fivespot.core.reconcile.outcome import StepFailed

_DRY_RUN_TIMEOUT: Final = 10.0
_MOST_REMEMBERED: Final = 64


class SpecChecks:
    """Checks specs, and remembers the field names that have passed a short check."""

    def __init__(self) -> None:
        self._passed: deque[frozenset[tuple[str, ...]]] = deque(maxlen=_MOST_REMEMBERED)

    async def check(self, client: Operations, obs: Observation, now: datetime) -> SpecCheck:
        """Check by dry runs that the API server would create a machine's objects, and return the result.

        For a new machine, a short check of the infrastructure object alone may be enough. If it is not
        enough or fails, also check the bootstrap object and the CAPI Machine.
        """
        machine = obs.machine
        sole_create = sole_create_to_dry_run(obs)  # None if a short check is not enough
        if sole_create is not None and await self._passes(client, machine.metadata.namespace, sole_create):
            return passed_short_check(machine)
        return await dry_run(client, machine, obs.capi_version, now)

    async def _passes(self, client: Operations, namespace: str, create: Create) -> bool:
        """Return whether the API server accepts the fields of this object, by a dry run.

        Only the field names determine whether an object has unknown fields. So skip the request if the same
        names have passed before, as they do for a fleet of similar machines.
        """
        if (names := field_names(create)) not in self._passed:
            if await _dry_run_error(client, namespace, create) is not None:
                return False
            self._passed.append(names)
        return True


async def dry_run(client: Operations, machine: MachineView, capi_version: str, now: datetime) -> SpecCheck:
    """Send the creates of a machine's three objects as dry runs, and return the result as a SpecCheck.

    The objects are the CAPI Machine, and the bootstrap and infrastructure objects. For an invalid spec
    (`machine.spec` is None), nothing is sent.
    """
    spec = machine.spec
    creates = creations(machine.metadata, spec, machine.made_of, capi_version) if spec is not None else ()
    errors = await asyncio.gather(
        *(_dry_run_error(client, machine.metadata.namespace, create) for create in creates)
    )
    return result_of(machine, [error for error in errors if error is not None], now)


async def _dry_run_error(client: Operations, namespace: str, create: Create) -> DryRunError | None:
    """Return None if the server would accept the object."""
    try:
        async with asyncio.timeout(_DRY_RUN_TIMEOUT):
            resource = await resource_for(client, create)
            await send_create(client, resource, namespace, create, dry_run=True)
    except AlreadyExists:
        pass  # the server checks the name last, so the object has passed all other checks
    except (Invalid, Forbidden, KindNotServed, StepFailed) as error:
        return DryRunError(create=create, message=str(error))
    except (ApiError, TimeoutError) as error:
        why = error.message if isinstance(error, ApiError) else f"time-out after {_DRY_RUN_TIMEOUT:g} s"
        return DryRunError(create=create, message=f"{create.manifest['kind']}: {why}", answered=False)
    return None
