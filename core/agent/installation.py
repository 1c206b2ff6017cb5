"""What an installation of the agent protects, and what a new one would take away."""

from collections.abc import Iterator, Mapping

import attrs

from fivespot.core.agent.config import AgentConfig


@attrs.frozen(kw_only=True)
class Installation:
    """The settings of the agent's services on a host.

    Attributes:
        config: its own list; None if it follows its machine's spec.
        owner_first: whether the second service is installed.
        options: of `run`, by name without dashes. A flag has an empty value.
    """

    config: AgentConfig | None
    owner_first: bool = False
    options: Mapping[str, str] = attrs.field(factory=dict)


def option_words(options: Mapping[str, str]) -> list[str]:
    """Return options as the words of a command, in the order of their names."""
    return [f"--{name}={value}" if value else f"--{name}" for name, value in sorted(options.items())]


def losses(old: Installation, new: Installation) -> Iterator[str]:
    """Yield a sentence for each protection or setting that only the old installation has."""
    if old.owner_first and not new.owner_first:
        yield "the owner's processes no longer have precedence over pods; to keep that, add --owner-first"
    if old.config is None and new.config is not None:
        yield "the agent no longer follows its ScheduledMachine, because it has its own list"
    if old.config is not None and new.config is not None:
        kept = {pattern.entry for pattern in new.config.patterns}
        if gone := [it.entry for it in old.config.patterns if not it.exception and it.entry not in kept]:
            yield f"the agent no longer looks for {', '.join(gone)}"
        had = {pattern.entry for pattern in old.config.patterns}
        if added := [it.entry for it in new.config.patterns if it.exception and it.entry not in had]:
            yield f"the agent has new exceptions, which never take the machine back: {', '.join(added)}"
        if old.config.on_unlock and not new.config.on_unlock:
            yield "an unlock or a login no longer takes the machine back; to keep that, add --on-unlock"
        if old.config.request_group != new.config.request_group:
            yield f"the group {old.config.request_group} may no longer run `5spot-agent request`"
    if dropped := {name: value for name, value in old.options.items() if name not in new.options}:
        yield f"the service no longer has {' '.join(option_words(dropped))}"
