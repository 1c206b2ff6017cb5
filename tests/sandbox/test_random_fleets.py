"""For random fleets and edits, `simulate` and the sandbox lend the same hosts at the same times."""

import random
from datetime import UTC, datetime, timedelta

import pytest

from fivespot.cli.sandbox.actions import Actions
from fivespot.cli.sandbox.controllers import Manifests, sandbox
from fivespot.cli.sandbox.local_cluster.virtual_time import IdleSelector, VirtualClock, run
from fivespot.cli.sandbox.phases import Phases
from fivespot.core import Delays, Fleet, Phase, simulate
from fivespot.core.api.allowed import DEFAULT_GROUPS
from fivespot.core.library.simulation.deviations import deviations
from fivespot.core.names import CAPI_PAUSED_ANNOTATION, OVERRIDE
from tests.sandbox.script_events import play
from tests.support import builders
from tests.support.sizes import seeds, sized

START = datetime(2026, 3, 2, tzinfo=UTC)
HOURS = 8
DELAYS = Delays(provision=timedelta(seconds=40), join=timedelta(seconds=20), remove=timedelta(seconds=45))
TOLERANCE = timedelta(seconds=2)
SCHEDULES = sized(2, 3)
OF_CLUSTER_API = ("clusterName", "bootstrapSpec", "infrastructureSpec")


def windows(chance, schedule):
    """Two windows. Each schedule changes at its own minute, so no two machines race for one host."""
    quarters = sorted(chance.sample(range(1, 4 * HOURS), 4))
    times = [f"{quarter // 4:02}:{quarter % 4 * 15 + 2 * schedule:02}" for quarter in quarters]
    return [{"days": ["mon"], "start": start, "end": end} for start, end in (times[:2], times[2:])]


def desk(chance, name, schedule, host):
    reclaim = chance.choice([{}, {"rejoinAfter": "25m"}, {"rejoin": "NextWindow"}])
    spec = chance.choice([{}] * 4 + [{"notice": "20m"}, {"enabled": False}, {"clusterName": "paused"}])
    marks = chance.choice(
        [{}] * 6 + [{CAPI_PAUSED_ANNOTATION: ""}, {OVERRIDE: "off until 2026-03-02T02:07:00Z"}]
    )
    if name.startswith("shared"):
        spec, marks = {}, {}  # so that they compete for their host
    made = builders.scheduled_machine(
        name, schedule=builders.reference(f"s{schedule}"), reclaim=reclaim, **spec
    )
    return builders.changed(
        made, {"spec.infrastructureSpec.spec.address": host, "metadata.annotations": marks}
    )


def plain(chance, name, schedule, node):
    """A `desk` with spec.node instead of the fields for Cluster API."""
    made = desk(chance, name, schedule, "")
    spec = {key: value for key, value in made["spec"].items() if key not in OF_CLUSTER_API}
    return made | {"spec": spec | {"node": {"name": node}}}


def random_fleet(chance):
    schedules = [
        builders.provider("TimeBasedSpotSchedule", f"s{n}", timezone="UTC", windows=windows(chance, n))
        for n in range(SCHEDULES)
    ]
    machines = [desk(chance, f"shared-{n}", n, "192.0.2.200") for n in range(2)]
    machines += [
        desk(chance, f"own-{n}", chance.randrange(SCHEDULES), f"192.0.2.{n + 1}") for n in range(sized(1, 3))
    ]
    # In the full size, the last machine names the Node of the first one, and is refused.
    machines += [
        plain(chance, f"plain-{n}", chance.randrange(SCHEDULES), f"pc-{n % 2}") for n in range(sized(1, 3))
    ]
    cluster = {"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": {"name": "paused"}}
    return [*schedules, *machines, cluster | {"spec": {"paused": True}}]


def random_script(chance, names):
    """Events a quarter of an hour apart, and minutes away from each change of a schedule."""
    script = []
    for quarter in sorted(chance.sample(range(4 * HOURS - 1), 14)):
        name, schedule = chance.choice(names), chance.randrange(SCHEDULES)
        edits = [{"killSwitch": chance.random() < 0.4}, {"enabled": chance.random() < 0.6}]
        if not name.startswith("shared"):
            edits += [{"schedule": builders.reference(f"s{schedule}")}]
        if name.startswith("own"):
            edits += [{"infrastructureSpec": {"spec": {"address": f"198.51.100.{quarter + 1}"}}}]
        events = [
            {"reclaim": name},
            {"reclaim": name},
            {"release": name},
            {"edit": name, "spec": chance.choice(edits)},
            {"edit": name, "spec": chance.choice(edits)},
            {"edit": f"s{schedule}", "spec": {"windows": windows(chance, schedule)}},
        ]
        script.append({"at": START + timedelta(minutes=15 * quarter + 9), **chance.choice(events)})
    return script


@pytest.mark.ci(4)
@pytest.mark.parametrize("seed", seeds(1, 16))
def test_simulation_and_controllers_lend_alike(seed):
    chance = random.Random(seed)
    documents = random_fleet(chance)
    fleet = Fleet.from_documents(documents)
    assert fleet.problems == ()
    script = random_script(chance, [machine.view.metadata.name for machine in fleet.machines])
    clock, end, possible = VirtualClock(START), START + timedelta(hours=HOURS), []
    phases = Phases(clock.now, lambda _: None)

    async def day():
        manifests = Manifests(fleet=fleet, documents=documents, allowed=DEFAULT_GROUPS)
        async with sandbox(clock, manifests, None, DELAYS) as here:
            phases.follow(here.cluster.server.world.store)
            for event in script:
                await clock.sleep_until(event["at"])
                possible.append(await play(event, here.gateway, Actions(here.gateway, clock)))
            await clock.sleep_until(end)
            assert not here.failed.done()

    run(day, IdleSelector(clock, None))
    simulated = simulate(fleet, start=START, end=end, delays=DELAYS, script=script)
    assert (
        list(map(str, deviations(simulated, phases.phases_by_machine, settled=START, tolerance=TOLERANCE)))
        == []
    )
    assert possible == [not event.ignored for event in simulated.script]
    for story in simulated.machines:
        joins = [
            phase for _, phase in phases.phases_by_machine[f"default/{story.name}"] if phase is Phase.ACTIVE
        ]
        assert len(joins) == sum(change.after is Phase.ACTIVE for change in story.changes)
