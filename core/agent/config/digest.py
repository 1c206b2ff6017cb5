"""The digest by which a heartbeat names its list. An agent and a controller of two releases must agree on it.

The controller compares it with the expected digest, to learn whether the agent uses the right list.
"""

import functools
import json
import zlib

from fivespot.core.agent.config.file import AgentConfig, parse
from fivespot.core.protocol.heartbeat import Heartbeat


def list_digest(config: AgentConfig) -> str:
    """Return a digest of the patterns of a configuration.

    It ignores their order, comments and other keys, because a person may write the same list by hand.
    """
    entries = sorted({pattern.entry for pattern in config.patterns})
    return f"{zlib.crc32(json.dumps(entries).encode()):08x}"


@functools.lru_cache(maxsize=256)
def expected_heartbeat(text: str) -> Heartbeat:
    """Return the heartbeat of a healthy agent with this `reclaim.toml`, or raise InvalidConfig."""
    config = parse(text.encode())
    return Heartbeat(digest=list_digest(config), fulfilled=frozenset(config.triggers))
