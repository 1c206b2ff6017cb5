"""A stored ConfigMap of the agent has two files: the list with its prefixes, and a wider one."""

import pytest

from fivespot.core.agent.config.config_map import config_text_in
from fivespot.core.agent.config.file import parse
from fivespot.core.agent.config.patterns import read_entry
from fivespot.core.names import SYSTEM_NAMESPACE
from tests.crashes.stories import up
from tests.support.site.lab import DESK, lab
from tests.support.site.virtual_time import VirtualClock, run_virtually

ENTRIES = ("exact:java", "except:GradleDaemon")
_SETTINGS = 'match_argv_substrings = []\npoll_interval_ms = 250\nscope = "host"\nignore_case = false\n'
STORED = {
    "reclaim.toml": f'match_commands = ["java"]\n{_SETTINGS}',
    "reclaim-v2.toml": f"match_commands = []\nprograms = {list(ENTRIES)}\n{_SETTINGS}",
}
"""What format 10 has for these entries, without its comments."""


def test_agent_reads_the_stored_prefixes() -> None:
    assert parse(config_text_in(STORED).encode()).programs == tuple(map(read_entry, ENTRIES))


@pytest.mark.quick(0)
def test_edit_removes_the_stored_prefixes() -> None:
    """The new list equals the wider one, so the agent would go on sparing GradleDaemon."""
    key = (SYSTEM_NAMESPACE, f"reclaim-agent-{DESK}")

    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            here.child.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
            await here.start_controller()
            await up(here, told=False, killIfCommands=list(ENTRIES))
            await here.rest(10)
            store = here.child.world.store
            written = store.get("configmaps", key)
            assert written["data"].keys() == {"reclaim.toml", "ownerFirst"}
            store.put("configmaps", key, written | {"data": written["data"] | STORED})
            here.edit(killIfCommands=["java"])
            await here.rest(10)
            config = parse(config_text_in(store.get("configmaps", key)["data"]).encode())
            assert (config.match_commands, config.programs) == (("java",), ())
            await here.end()

    run_virtually(story)
