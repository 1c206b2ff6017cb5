"""The ConfigMap of a Node, as an agent gets it."""

import asyncio
import functools
import io
from contextlib import closing
from pathlib import Path

from fivespot.agent.config.cluster import HostSetup, configurations, host_setups
from fivespot.agent.kube.access import find_access
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.config.config_map import config_map_data
from fivespot.core.names import SYSTEM_NAMESPACE
from fivespot.core.protocol.owner_first import with_owner_first
from tests.agent.asking import until_in_thread
from tests.agent.nodes import Scene, run
from tests.agent.stepped import STEAM
from tests.support.controlplane.waiting import wait_until
from tests.support.faultyapi.faults import Answer

NAME = "reclaim-agent-desk-7"


def test_valid_configuration_is_used_and_others_are_reported(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        log = io.StringIO()
        telemetry = Telemetry(as_json=False, stream=log)

        def write(text: str) -> None:
            store = scene.api.world.store
            found = store.get("configmaps", (SYSTEM_NAMESPACE, NAME))
            assert found is not None
            store.put(
                "configmaps",
                (SYSTEM_NAMESPACE, NAME),
                {**found, "data": {"reclaim.toml": text, "ownerFirst": "true"}},
            )

        async def reported(text: str) -> None:
            await asyncio.to_thread(
                wait_until, lambda: text in telemetry.readiness()[1], seconds=10, what=text
            )

        scene.api.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
        access = functools.partial(find_access, str(scene.kubeconfig))
        with closing(configurations(access, "desk-7", telemetry)) as changes:
            first = asyncio.ensure_future(asyncio.to_thread(next, changes))
            await reported("has no key reclaim.toml")
            scene.api.create("v1", "configmaps", {"metadata": {"name": NAME}}, SYSTEM_NAMESPACE)
            write('match_commands = ["java"]')
            assert await first == b'match_commands = ["java"]'
            second = asyncio.ensure_future(asyncio.to_thread(next, changes))
            write("match_commands = [")
            await reported("the previous configuration stays in force")
            assert await second == await first
            write('match_commands = ["steam"]')
            assert await asyncio.to_thread(next, changes) == b'match_commands = ["steam"]'
            scene.api.faults.add(Answer(503))
            assert await asyncio.to_thread(next, changes) == b'match_commands = ["steam"]'
            assert "ConfigMap failed" in telemetry.readiness()[1], "the installer also repairs in an outage"
        assert log.getvalue().count("warning spec.reclaim.ownerFirst has no effect") == 1

    run(story, tmp_path)


def test_default_owner_first_causes_no_warning_in_a_pod(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        log = io.StringIO()
        data = {"reclaim.toml": with_owner_first("on_unlock = true\n", explicit=False), "ownerFirst": "true"}
        scene.api.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
        scene.api.create("v1", "configmaps", {"metadata": {"name": NAME}, "data": data}, SYSTEM_NAMESPACE)
        access = functools.partial(find_access, str(scene.kubeconfig))
        with closing(configurations(access, "desk-7", Telemetry(as_json=False, stream=log))) as changes:
            await asyncio.to_thread(next, changes)
        assert log.getvalue() == ""

    run(story, tmp_path)


def test_agent_in_a_pod_starts_offline_and_follows(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        scene.api.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
        scene.api.create(
            "v1",
            "configmaps",
            {"metadata": {"name": NAME}, "data": {"reclaim.toml": STEAM}},
            SYSTEM_NAMESPACE,
        )
        scene.stepped.start_program(7, b"java")
        outage = scene.api.faults.add(Answer(503), times=None)
        with scene.agent(
            'match_commands = ["java"]', "--from-cluster", "--poll", f"--proc-root={tmp_path}/processes"
        ) as watching:
            await asyncio.to_thread(watching.expect, "java runs")
            outage.remove()
            await asyncio.to_thread(watching.expect, "read /")
        assert (tmp_path / "reclaim.toml").read_text() == STEAM

    run(story, tmp_path)


def test_deleted_configuration_is_not_installed_again(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        def write(**data: str) -> None:
            scene.api.world.store.put("configmaps", (SYSTEM_NAMESPACE, NAME), {**created, "data": data})

        scene.api.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
        created = scene.api.create("v1", "configmaps", {"metadata": {"name": NAME}}, SYSTEM_NAMESPACE)
        telemetry = scene.stepped.telemetry
        with closing(
            host_setups(functools.partial(find_access, str(scene.kubeconfig)), "desk-7", telemetry)
        ) as setups:
            write(**config_map_data(narrow := 'programs = ["exact:java"]\non_unlock = true\n'))
            assert await asyncio.to_thread(next, setups) == HostSetup(narrow.encode(), owner_first=False)
            write()
            second = asyncio.ensure_future(asyncio.to_thread(next, setups))
            await until_in_thread(lambda: "has no key" in telemetry.readiness()[1])
            write(**config_map_data(STEAM))
            assert (await second).text == STEAM.encode()

    run(story, tmp_path)
