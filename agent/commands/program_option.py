"""Turns the option --program of `install` and `match` into a configuration."""

from collections.abc import Sequence

import click

from fivespot.core.agent.config.commands import Destination, config_from, entry_patterns
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.mistakes import why_refused


def config_of_programs(programs: Sequence[str], base: AgentConfig | None = None) -> AgentConfig:
    """Return `base` (by default the agent's defaults) with these entries of --program.

    Raise UsageError if the agent cannot look for one of them, or if the cluster would refuse it.
    """
    entries = entry_patterns(programs)
    for each in entries:
        if each.destination is Destination.NOWHERE:
            raise click.UsageError(f"--program {each.entry!r} {each.reason}")
        if why := why_refused(each.entry):
            raise click.UsageError(f"--program {each.entry!r} never matches: {why}")
    return config_from(entries, base)
