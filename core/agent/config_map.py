"""The keys of an agent's ConfigMap.

Agents of 3cd6df6 refuse a file with the key `programs`, and would then watch for nothing. So such a file has
a key of its own, and `reclaim.toml` has a wider list that every agent reads (ADR/0049).

Agents up to 16b439c refuse `on_unlock`, too. In the ConfigMap, that line is a comment (ADR/0057).
"""

import functools
from collections.abc import Mapping
from typing import Any, Final

import attrs

from fivespot.core.agent.commands import render
from fivespot.core.agent.config import ON_UNLOCK, AgentConfig, InvalidConfig, parse
from fivespot.core.names import AGENT_CONFIG_KEY

FULL_KEY: Final = "reclaim-v2.toml"
_PLAIN: Final = f"\n{ON_UNLOCK}\n"
_COMMENTED: Final = f"\n# For agents that know this key: {ON_UNLOCK}\n"


def data_for(text: str) -> dict[str, str]:
    """Return the `data` of the ConfigMap for the text of a configuration."""
    text = text.replace(_PLAIN, _COMMENTED)
    config = _parsed(text)
    if config is None or not config.programs:
        return {AGENT_CONFIG_KEY: text}
    wider = f"# For agents that cannot read {FULL_KEY}. This list matches more.\n{render(widened(config))}"
    return {AGENT_CONFIG_KEY: wider, FULL_KEY: text}


def text_in(data: Mapping[str, Any]) -> str:
    """Return the configuration in the `data` of a ConfigMap; empty if there is none.

    The full text counts only while `reclaim.toml` agrees with it: after a rollback, an older controller
    updates only that key.
    """
    common, full = data.get(AGENT_CONFIG_KEY), data.get(FULL_KEY)
    if not isinstance(common, str):
        return ""
    agrees = isinstance(full, str) and (config := _parsed(full)) and widened(config) == _parsed(common)
    return str(full if agrees else common).replace(_COMMENTED, _PLAIN)


def widened(config: AgentConfig) -> AgentConfig:
    """Return a configuration without `programs` that matches every process which `config` matches."""
    wanted = [pattern for pattern in config.patterns if not pattern.exception]
    return attrs.evolve(
        config,
        match_commands=tuple(dict.fromkeys(it.text for it in wanted if not it.in_command_line)),
        match_argv_substrings=tuple(dict.fromkeys(it.text for it in wanted if it.in_command_line)),
        programs=(),
        ignore_case=any(it.ignore_case for it in wanted),
    )


@functools.lru_cache(maxsize=256)
def _parsed(text: str) -> AgentConfig | None:
    try:
        return parse(text.encode(errors="replace"))
    except InvalidConfig:
        return None
