"""Provider objects in a lab, and the controllers that answer for them."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from datetime import timedelta
from typing import Any

from fivespot.adapters.clock import cancel_and_wait
from fivespot.adapters.kube.control.provider.controller import ProviderController
from fivespot.adapters.kube.control.provider.query_poller import RunQuery
from fivespot.adapters.kube.runtime.manager import no_election
from fivespot.core.provider.kinds import PROVIDER_KINDS
from tests.support.site.lab import Lab
from tests.support.site.scenario import NAMESPACE, NOON, gateway_to


def create_provider(here: Lab, body: dict[str, Any]) -> dict[str, str]:
    """Create the object, and return a reference to it."""
    here.management.create(body["apiVersion"], f"{body['kind'].lower()}s", body, NAMESPACE)
    return {"apiVersion": body["apiVersion"], "kind": body["kind"], "name": body["metadata"]["name"]}


@asynccontextmanager
async def running_providers(
    here: Lab,
    *names: str,
    run_query: RunQuery | None = None,
    wait_to_lead: Callable[[], Awaitable[object]] = no_election,
) -> AsyncIterator[None]:
    """Run the named controllers, or all, as one process. A resync would hide a lost wake-up."""
    yesterday = NOON - timedelta(days=1)
    async with gateway_to(here.management) as gateway, asyncio.TaskGroup() as group:
        controllers = [
            ProviderController(
                gateway, here.clock, of, clock_trusted_from=yesterday, run_query=run_query, resync=None
            )
            for of in PROVIDER_KINDS
            if of.name in names or not names
        ]
        running = [group.create_task(each.run(wait_to_lead)) for each in controllers]
        yield
        await cancel_and_wait(*running)
