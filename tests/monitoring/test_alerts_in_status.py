"""A site without Prometheus misses nothing: for the fault of each alert, `status` has a line.

A real controller meets the fault. promtool confirms that its metrics fire the alert.
"""

import asyncio
from collections.abc import Awaitable, Callable
from datetime import timedelta
from pathlib import Path

import attrs
import pytest
import yaml

from fivespot.adapters.kube.client.resources import NODES
from fivespot.adapters.kube.control.machine.controller import MachineController
from fivespot.adapters.kube.control.provider.controller import ProviderController
from fivespot.adapters.kube.runtime.manager import no_election
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.cli.doctor.examination import status_findings
from fivespot.cli.doctor.site import read_site
from fivespot.cli.shared.connection import Connection
from fivespot.cli.shared.views.rules.overview import of_cluster
from fivespot.cli.status.summary import as_text
from fivespot.core.api.allowed import DEFAULT_GROUPS
from fivespot.core.library.selection import Selection
from fivespot.core.names import (
    CALENDAR_DAYS,
    LEADER_LEASE,
    PROVIDER_LEASE,
    RECLAIM_REQUESTED,
    SYSTEM_NAMESPACE,
)
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from tests.support import builders
from tests.support.desks import LEASES, lease
from tests.support.faultyapi.faults import CutStream
from tests.support.prometheus.promtool import promtool
from tests.support.prometheus.shipped import ALERTS
from tests.support.site.lab import Lab, lab
from tests.support.site.scenario import DESK, NAMESPACE, gateway_to
from tests.support.site.site import SCHEDULES
from tests.support.site.virtual_time import VirtualClock, run_virtually

Fault = Callable[[Lab, Metrics], Awaitable[object]]
LEASE_OF = {"controller": LEADER_LEASE, "provider": PROVIDER_LEASE}


def no_leader(component: str) -> Fault:
    async def fault(here: Lab, _: Metrics) -> None:
        store, key = here.management.world.store, (SYSTEM_NAMESPACE, LEASE_OF[component])
        found = store.get("leases.coordination.k8s.io", key)
        store.put("leases.coordination.k8s.io", key, builders.changed(found, {"spec.holderIdentity": ""}))

    return fault


async def lent_too_long(here: Lab, _: Metrics) -> None:
    here.way.pause(paused=True)
    here.schedule(active=False)
    await here.rest(620)


async def out_of_reach(here: Lab, _: Metrics) -> None:
    here.give_kubeconfig("not a kubeconfig")


async def silent_provider(here: Lab, _: Metrics) -> None:
    here.schedule(active=True, until=here.clock.now() + timedelta(seconds=1))
    await here.rest(310)


async def missing_provider(here: Lab, _: Metrics) -> None:
    here.edit(schedule=builders.reference("missing"))


async def no_agent(here: Lab, _: Metrics) -> None:
    here.add_agent_namespace()
    here.edit(killIfCommands=["java"])
    await here.rest(600)


async def slow_reclaim(here: Lab, _: Metrics) -> None:
    here.edit(reclaim={"rejoinAfter": "24h"})
    await here.rest(5)
    here.child.authorizer = lambda _, asked: asked.verb not in ("list", "watch")
    here.child.faults.on_streams(CutStream(), resource="nodes")
    await here.rest(1)
    async with here.child.gateway() as gateway:
        await gateway.merge_patch(
            NODES, None, DESK, {"metadata": {"annotations": {RECLAIM_REQUESTED: "true"}}}
        )
    await here.rest(20)
    here.child.authorizer = None
    await here.until_phase("Disabled")


async def blocked_drain(here: Lab, _: Metrics) -> None:
    here.pod("db-1")
    here.budget("db", 0)
    here.schedule(active=False)


async def no_join(here: Lab, _: Metrics) -> None:
    here.way.let_hosts_join(join=False)
    here.add_machine("late")
    await here.rest(1900)


async def calendar_ends(here: Lab, metrics: Metrics) -> asyncio.Future[None]:
    store, key = here.management.world.store, (NAMESPACE, "nights")
    days = {CALENDAR_DAYS: f"2026-01-01/{here.clock.now().date() + timedelta(20)}"}
    store.put(SCHEDULES, key, builders.changed(store.get(SCHEDULES, key), {"metadata.annotations": days}))
    kind = PROVIDER_KIND_BY_NAME["TimeBasedSpotSchedule"]
    began = here.clock.now() - timedelta(days=1)
    controller = ProviderController(here.gateway, here.clock, kind, clock_trusted_from=began, metrics=metrics)
    return asyncio.ensure_future(controller.run(no_election))


async def not_ready_taint(here: Lab, _: Metrics) -> None:
    here.change_node(taints=[{"key": "node.cilium.io/agent-not-ready", "effect": "NoSchedule"}])
    await here.rest(120)


PAIRS: dict[str, tuple[Fault, str]] = {
    "FiveSpotControllerHasNoLeader": (no_leader("controller"), "no controller is the leader"),
    "FiveSpotProvidersHaveNoLeader": (no_leader("provider"), "no provider is the leader"),
    "FiveSpotHostLentTooLong": (lent_too_long, "FAIL  LentTooLong"),
    "FiveSpotLentHostOutOfReach": (out_of_reach, "Kubeconfig"),
    "FiveSpotProviderSilent": (silent_provider, "nights: should have changed at"),
    "FiveSpotProviderUnreadable": (missing_provider, f"FAIL  TimeBasedSpotSchedule {NAMESPACE}/missing"),
    "FiveSpotAgentNotReady": (no_agent, "  Agent"),
    "FiveSpotReclaimSlow": (slow_reclaim, "took more than 10 seconds"),
    "FiveSpotDrainBlocked": (blocked_drain, "warn  DrainBlocked"),
    "FiveSpotHostNotJoining": (no_join, f"{NAMESPACE}/late: "),
    "FiveSpotCalendarEnds": (calendar_ends, "nights: the calendar ends on"),
    "FiveSpotMachineFault": (not_ready_taint, "warn  NotReadyTaint"),
}


def test_each_alert_that_needs_a_person_has_a_pair() -> None:
    assert PAIRS.keys() == {name for name, rule in ALERTS.items() if rule["labels"]["severity"] != "none"}


async def status_of(here: Lab) -> str:
    async with gateway_to(here.management) as gateway, Connection(gateway, allow_local=True) as connection:
        site = await read_site(connection, Selection(all_namespaces=True), DEFAULT_GROUPS, for_doctor=False)
        site = attrs.evolve(site, now=here.clock.now())
        overview = of_cluster(site.fleet, site.now, await status_findings(site))
    return "\n".join(map(str, as_text(overview, None, "all namespaces", 2000)))


def scrape(here: Lab, metrics: Metrics) -> dict[str, float]:
    """Return the value of each series. promtool's clock starts at 0, so times count from now."""
    found = {}
    for sample in (sample for family in metrics.registry.collect() for sample in family.samples):
        labels = ",".join(f'{key}="{value}"' for key, value in sample.labels.items())
        start = here.clock.now().timestamp() if sample.name.endswith("timestamp_seconds") else 0
        found[f"{sample.name}{{{labels}}}"] = sample.value - start
    for component, name in LEASE_OF.items():
        held = here.management.world.store.get("leases.coordination.k8s.io", (SYSTEM_NAMESPACE, name))
        found[f'fivespot_component_leader{{component="{component}"}}'] = float(
            bool(held["spec"]["holderIdentity"])
        )
    return found


@pytest.mark.quick(0)
@pytest.mark.usefixtures("way")
@pytest.mark.parametrize("alert", PAIRS)
def test_status_tells_what_the_alert_tells(alert: str, tmp_path: Path) -> None:
    fault, line = PAIRS[alert]

    async def story(clock: VirtualClock) -> tuple[dict[str, float], dict[str, float]]:
        async with lab(clock) as here:
            metrics = Metrics()
            here.controller = MachineController(here.gateway, clock, allow_local_child=True, metrics=metrics)
            here.management.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
            for name in LEASE_OF.values():
                here.management.create(*LEASES, lease(timedelta(days=1), name=name), SYSTEM_NAMESPACE)
            await here.start_controller()
            here.add_machine()
            await here.until_phase("Active")
            await here.rest(5)
            before = scrape(here, metrics)
            assert "Nothing needs attention" in await status_of(here)
            running = await fault(here, metrics)
            await here.rest(30)
            assert line in await status_of(here)
            after = scrape(here, metrics)
            if isinstance(running, asyncio.Future):
                running.cancel()
                await asyncio.gather(running, return_exceptions=True)
            await here.end()
            return before, after

    before, after = run_virtually(story)
    series = [
        {"series": name, "values": f"{before.get(name, 0):f} {value:f}+0x20"} for name, value in after.items()
    ]
    fired = f'group(max_over_time(ALERTS{{alertname="{alert}", alertstate="firing"}}[20m]))'
    question = {"expr": fired, "eval_time": "20m", "exp_samples": [{"labels": "{}", "value": 1}]}
    test = {"interval": "1m", "input_series": series, "promql_expr_test": [question]}
    promtool(tmp_path, yaml.safe_dump({"rule_files": ["rules.yaml"], "tests": [test]}))
