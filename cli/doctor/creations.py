"""Make the controller's dry run for every machine, with the credentials of the user."""

import asyncio
from collections.abc import Iterable
from datetime import datetime
from typing import Final

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Resource
from fivespot.adapters.kube.control.machine.dry_run import dry_run
from fivespot.adapters.kube.control.streams import CAPI_MACHINES
from fivespot.cli.doctor.access import check_permissions
from fivespot.cli.doctor.rules.permissions import Right
from fivespot.cli.shared.health.rules.fleet_health import dry_run_problem
from fivespot.cli.shared.health.unchecked import could_not_check
from fivespot.core.api import reasons
from fivespot.core.decision.observation import MachineView
from fivespot.core.errors import FivespotError
from fivespot.core.public.remarks import Level, Remark, info, warning
from fivespot.core.texts.phrases import count_with_noun

_SUBJECT: Final = "dry run"
_AT_ONCE: Final = 4


async def try_creations(
    gateway: Gateway, machines: Iterable[MachineView], embedded: Iterable[Resource], now: datetime
) -> list[Remark]:
    """Check with dry runs that the server would create each machine's objects.

    `embedded` are the bootstrap and infrastructure kinds that the machines' specs name.
    """
    try:
        capi = await gateway.resolve(CAPI_MACHINES.group, CAPI_MACHINES.kind, CAPI_MACHINES.version)
    except FivespotError as error:
        return [could_not_check(_SUBJECT, error)]
    # Check the rights of the user first: without them, a refused dry run would say nothing about a spec.
    rights = [Right(kind.group, kind.plural, "create") for kind in (capi, *embedded)]
    first_access_result, *_ = await check_permissions(gateway, rights, _SUBJECT)
    has_all_rights = first_access_result.level is Level.INFO  # if so, that is the only result
    if not has_all_rights:
        fix = "run the command as an administrator"
        return [
            warning("DryRunNotPermitted", _SUBJECT, f"skipped for this user: {first_access_result.text}", fix)
        ]
    valid = [machine for machine in machines if machine.spec is not None and not machine.metadata.deleting]
    problems: list[Remark] = []
    for start in range(0, len(valid), _AT_ONCE):
        batch = valid[start : start + _AT_ONCE]
        results = await asyncio.gather(*(dry_run(gateway, machine, capi.version, now) for machine in batch))
        problems += filter(None, map(dry_run_problem, batch, results, strict=True))
        untried_count = len(valid) - start - len(batch)
        # Stop after a batch without any response: a webhook that hangs would cost a time-out per machine.
        if untried_count and all(result.reason == reasons.DRY_RUN_UNANSWERED for result in results):
            return [
                *problems,
                warning(
                    "DryRunAbandoned",
                    _SUBJECT,
                    f"skipped for {count_with_noun(untried_count, 'more machine')}",
                    "try again",
                ),
            ]
    return problems or [
        info(
            reasons.DRY_RUN_PASSED,
            _SUBJECT,
            f"the API server accepts the objects of {count_with_noun(len(valid), 'machine')}",
        )
    ]
