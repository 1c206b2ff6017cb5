"""A node agent's heartbeat: an annotation of its Node with a digest of its list, and the time of its host.

Between the two, words confirm its duties (`duties.py`).
The time only makes each value a new one. No program compares it with another clock (ADR/0048).
"""

import functools
import json
import zlib
from collections.abc import Iterable
from datetime import datetime
from typing import Any, Final

from fivespot.core.agent.config.file import AgentConfig, parse
from fivespot.core.instant import format_instant
from fivespot.core.names import AGENT_HEARTBEAT

RENEW_AFTER: Final = 120.0
"""Seconds between two heartbeats."""
_OWNER_FIRST: Final = "owner-first"
_MEMORY_SHORT: Final = "memory-short"
_END: Final = "end="


def list_digest(config: AgentConfig) -> str:
    """Return a digest of the patterns, without order, comments and other keys: the file may be handwritten.

    Agents and controllers of different releases have to agree on it.
    """
    entries = sorted({pattern.entry for pattern in config.patterns})
    return f"{zlib.crc32(json.dumps(entries).encode()):08x}"


@functools.lru_cache(maxsize=256)
def file_digest(text: str) -> str:
    """Return the digest that an agent with this `reclaim.toml` reports, or raise InvalidConfig as it does."""
    return list_digest(parse(text.encode()))


def heartbeat(digest: str, at: datetime) -> str:
    """Return the value of the annotation."""
    return f"{digest} {format_instant(at.replace(microsecond=0))}"


def digest_in(value: str) -> str:
    """Return the digest in a value of the annotation."""
    return value.partition(" ")[0]


def marked(digest: str, *words: str, owner_first: bool = False) -> str:
    """Return a heartbeat without its time. `owner_first`: the owner has precedence over the pods."""
    return " ".join((digest, *words, *[_OWNER_FIRST] * owner_first))


@functools.lru_cache(maxsize=256)
def confirmation(text: str, *words: str, owner_first: bool) -> str:
    """Return the marked digest of a healthy agent with this `reclaim.toml`, or raise InvalidConfig.

    `words` are those for the duties that its Node asks for.
    """
    config = parse(text.encode())
    return marked(list_digest(config), *(it.word for it in config.triggers), *words, owner_first=owner_first)


def marked_digest_in(value: str) -> str:
    """Return a value of the annotation without its time."""
    return value.rpartition(" ")[0]


def is_owner_first(value: str) -> bool:
    """Whether a value of the annotation says that the owner has precedence over the pods."""
    return _OWNER_FIRST in value.split()


def memory_words(named: Iterable[str], *, short: bool) -> tuple[str, ...]:
    """Return the words for a shortage of memory, and for the uids of the pods that have to end."""
    return (*[_MEMORY_SHORT] * short, *(f"{_END}{uid}" for uid in sorted(named)))


def is_memory_short(value: str) -> bool:
    """Whether a value of the annotation says that the owner leaves too little memory for new pods."""
    return _MEMORY_SHORT in value


def named_pods(value: str) -> frozenset[str]:
    """Return the uids of the pods that a value of the annotation asks to end."""
    words = value.split() if _END in value else ()
    return frozenset(word.removeprefix(_END) for word in words if word.startswith(_END))


def heartbeat_patch(uid: str, digest: str, at: datetime, resource_version: str = "") -> dict[str, Any]:
    """Return the merge patch that renews the heartbeat.

    The server refuses it for a Node with another uid; with a `resource_version`, also after any change.
    """
    version = {"resourceVersion": resource_version} if resource_version else {}
    return {"metadata": {"uid": uid, "annotations": {AGENT_HEARTBEAT: heartbeat(digest, at)}, **version}}
