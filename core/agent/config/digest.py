"""The digest by which a heartbeat names its list. Agents and controllers of all releases agree on it."""

import functools
import json
import zlib

from fivespot.core.agent.config.file import AgentConfig, parse
from fivespot.core.protocol.heartbeat import Heartbeat


def list_digest(config: AgentConfig) -> str:
    """Return a digest of the patterns, without order, comments and other keys: a person may write it."""
    entries = sorted({pattern.entry for pattern in config.patterns})
    return f"{zlib.crc32(json.dumps(entries).encode()):08x}"


@functools.lru_cache(maxsize=256)
def confirmation(text: str) -> Heartbeat:
    """Return what a healthy agent with this `reclaim.toml` reports, or raise InvalidConfig as it does."""
    config = parse(text.encode())
    return Heartbeat(digest=list_digest(config), fulfilled=frozenset(config.triggers))
