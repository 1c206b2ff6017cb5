"""The settings of an installed agent: which of them `install` keeps, and what it takes away."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final

import attrs

from fivespot.core.agent.config.commands import installed_file, is_installed_file
from fivespot.core.agent.config.file import DEFAULT_PATH, AgentConfig, InvalidConfig, Scope, parse
from fivespot.core.agent.config.patterns import covers
from fivespot.core.agent.install.units import follows_node, options_in, owner_first_choice
from fivespot.core.errors import FivespotError
from fivespot.core.names import AGENT_PROGRAM
from fivespot.core.protocol.features import TRIGGERS

OPTIONS_PASSED_TO_RUN: Final = (
    "skip-host-id-check",
    "detector",
    "poll",
    "metrics-port",
    "bind-address",
    "log-format",
    "load-cgroups",
)
"""The options of `run` that `install` has, too."""
_KEPT_OPTIONS: Final = frozenset({"kubeconfig", "node-name", *OPTIONS_PASSED_TO_RUN})
_DETECTOR: Final = frozenset({"detector", "poll"})
"""Two spellings of one setting, so either replaces both."""
_OF_THE_POD: Final = "while-labelled"
_OUR_PROGRAMS: Final = (b"\x7fELF", b"#!/bin/sh\n# The node agent of 5-Spot")
"""How the static file and the archive begin."""


@attrs.frozen(kw_only=True)
class Installation:
    """The settings of the agent's services on a host.

    Attributes:
        text: the content of the agent's own program list; None if it follows its machine's spec.
        last_node_config: the list that the agent has last read from its Node, if it follows the spec.
        owner_first: True if the service `owner-first` always acts, False without that service, and None if
            it acts while the machine wants it.
        options: the options of `run`, by name without dashes. A flag has an empty value.
        proxy: the content of the file with the service's proxy variables.
    """

    text: bytes | None
    last_node_config: bytes = b""
    owner_first: bool | None = None
    options: Mapping[str, str] = attrs.field(factory=dict)
    proxy: bytes = b""

    @property
    def is_installed_by_pod(self) -> bool:
        """Whether the DaemonSet's pod has made this installation, and keeps it up to date."""
        return _OF_THE_POD in self.options

    @property
    def config(self) -> AgentConfig:
        """The agent's own configuration, else the last one from its Node; an empty one if it is invalid."""
        try:
            return parse(self.last_node_config if self.text is None else self.text)
        except InvalidConfig:
            return AgentConfig()


@attrs.frozen(kw_only=True)
class Given:
    """The arguments of `install`.

    Attributes:
        text: the list of --program, --on-unlock or --config; None without these.
        is_generated: whether that list is from --program or --on-unlock.
        default_text: the file at the default of --config. With --host-root, it is not the host's file.
        owner_first: True for --owner-first, False for --no-owner-first, None without either flag.
        options, proxy: as in `Installation`.
    """

    text: bytes | None = None
    is_generated: bool = False
    default_text: bytes | None = None
    owner_first: bool | None = None
    options: Mapping[str, str] = attrs.field(factory=dict)
    proxy: bytes = b""

    @property
    def is_from_pod(self) -> bool:
        """Whether the DaemonSet's pod runs `install`."""
        return _OF_THE_POD in self.options


def installed(
    unit: str, *, file: bytes | None, last_list: bytes = b"", owner_first_unit: str = "", proxy: bytes = b""
) -> Installation | None:
    """Return the settings of the installed agent; None if none is installed.

    `unit` is the text of its systemd unit, and `file` its `reclaim.toml`. `last_list` is its copy of the
    Node's program list. `owner_first_unit` is the text of the other unit, if the host has it.
    """
    options = options_in(unit)
    if options is None and not owner_first_unit:
        return None
    return Installation(
        text=None if follows_node(unit) else file or b"",
        last_node_config=last_list,
        owner_first=owner_first_choice(unit, owner_first_unit),
        options={
            name: value
            for name, value in (options or {}).items()
            if name not in {"from-node", "while-exists"}
        },
        proxy=proxy,
    )


def next_installation(old: Installation | None, given: Given, file: bytes | None) -> Installation:
    """Return the settings after `install`. `file` is the host's present `reclaim.toml`, if it has one.

    `given` has the arguments of `install`, and only these settings change. The DaemonSet's pod gives all of
    its settings with its list, so it keeps none of `old`.

    Raises:
        FivespotError: the list of --program or --on-unlock would replace a file that a person has written.
    """
    was_installed_by_pod = old is not None and old.is_installed_by_pod
    if given.is_generated and file and not is_installed_file(file):
        raise _edited_file_error(was_installed_by_pod=was_installed_by_pod)
    replaces_all = given.is_from_pod and given.text is not None
    kept = Installation(text=None) if old is None or replaces_all else old
    # The pod's choice is a copy of the machine's, so it must not outlast the pod as an override.
    kept_owner_first = None if was_installed_by_pod else kept.owner_first
    return Installation(
        text=_next_program_list(given, file, was_installed_by_pod=was_installed_by_pod),
        owner_first=kept_owner_first if given.owner_first is None else given.owner_first,
        options={**kept_options(kept.options, given.options), **given.options},
        proxy=given.proxy or kept.proxy,
    )


def _edited_file_error(*, was_installed_by_pod: bool) -> FivespotError:
    other_remedy = (
        "" if was_installed_by_pod else ", or edit it and run `install` without --program and --on-unlock"
    )
    return FivespotError(
        f"{DEFAULT_PATH} was edited, or not written by --program, so nothing was changed; "
        f"delete it{other_remedy}"
    )


def _next_program_list(given: Given, host_file: bytes | None, *, was_installed_by_pod: bool) -> bytes | None:
    """Return the agent's own `reclaim.toml` after `install`; None if it will follow its machine's spec."""
    if given.text is not None:
        return _merged_list(host_file, given.text) if given.is_generated and host_file else given.text
    found_file = host_file if given.default_text is None else given.default_text
    if was_installed_by_pod and not given.is_from_pod and found_file == host_file:
        # The file is the pod's copy of the machine's list, and the pod will no longer update it.
        return None
    return found_file


def _merged_list(old_file: bytes, new_file: bytes) -> bytes:
    """Return a list with the triggers of both files. The old programs stay unless the new file has some."""
    old, new = Installation(text=old_file).config, parse(new_file)
    triggers = tuple(each for each in TRIGGERS if each in (*old.triggers, *new.triggers))
    return installed_file(attrs.evolve(new if new.patterns else old, triggers=triggers))


def kept_options(options: Mapping[str, str], given: Iterable[str]) -> dict[str, str]:
    """Return the installed options that stay. `given` has the names of the options on the command line."""
    replaced = set(given)
    if replaced & _DETECTOR:
        replaced |= _DETECTOR
    return {name: value for name, value in options.items() if name in _KEPT_OPTIONS - replaced}


def option_words(options: Mapping[str, str]) -> list[str]:
    """Return options as the words of a command, in the order of their names."""
    return [f"--{name}={value}" if value else f"--{name}" for name, value in sorted(options.items())]


def foreign_program_warning(program: bytes | None) -> str:
    """Return a warning if the file that `install` has replaced was not our agent; else an empty text."""
    if not program or program.startswith(_OUR_PROGRAMS):
        return ""
    return (
        f"the service's program has replaced another {AGENT_PROGRAM}, as from `sudo pip` or `pipx --global`. "
        "An upgrade of that package may overwrite the program, and its removal may delete it. "
        "Run `5spot-agent pack FILE`, remove the package, and run `sudo python3 FILE install`"
    )


def lost_setting_texts(old: Installation, new: Installation) -> Iterator[str]:
    """Yield a sentence for each protection or setting that only the old installation has."""
    if old.owner_first is not None and new.owner_first is None:
        flag = "--owner-first" if old.owner_first else "--no-owner-first"
        yield (
            "the owner's precedence over pods now follows spec.reclaim.ownerFirst; "
            f"to override it, add {flag}"
        )
    if new.text is not None:
        if old.text is None:
            yield "the agent no longer follows its ScheduledMachine, because it has its own list"
        yield from _list_losses(old.config, new.config)
    elif old.text is not None:
        old_config = old.config
        if old_config.has_program_or_trigger:
            named = ", ".join(old_config.request_cause_texts)
            yield f"the list of its ScheduledMachine replaces {DEFAULT_PATH}, which named {named}"
    dropped = {name: value for name, value in old.options.items() if name not in new.options}
    if dropped:
        yield f"the service no longer has {' '.join(option_words(dropped))}"


def _list_losses(old: AgentConfig, new: AgentConfig) -> Iterator[str]:
    lost_programs = _uncovered_entries(old, new, exception=False)
    if lost_programs:
        yield f"the agent no longer looks for {lost_programs}"
    # An exception names a program to ignore. It weakens nothing if the old configuration looked for nothing.
    if old.has_program_or_trigger and (new_exceptions := _uncovered_entries(new, old, exception=True)):
        yield f"the agent has new exceptions, which never take the machine back: {new_exceptions}"
    for trigger in old.triggers:
        # The controller switches some triggers on by an annotation of the Node. A new file cannot drop those.
        is_set_on_node = bool(trigger.annotation)
        if trigger not in new.triggers and not is_set_on_node:
            yield f"{trigger.event} no longer takes the machine back; to keep that, add {trigger.option}"
    if old.scope is Scope.ALL and new.scope is not Scope.ALL:
        yield 'programs in pods no longer take the machine back; to keep that, write scope = "all"'
    if new.poll_interval > old.poll_interval:
        yield "if the agent polls, it reads the processes less often; see poll_interval_ms"
    if old.request_group != new.request_group:
        yield f"the group {old.request_group} may no longer run `5spot-agent request`"


def _uncovered_entries(config: AgentConfig, other: AgentConfig, *, exception: bool) -> str:
    """Join the exceptions, or else the wanted programs, of `config` that no entry of `other` covers."""
    return ", ".join(
        pattern.entry
        for pattern in config.patterns
        if pattern.is_exception == exception and not any(covers(wide, pattern) for wide in other.patterns)
    )
