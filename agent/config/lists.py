"""Where an agent has its list from: a file of its own, or its Node."""

from pathlib import Path

import attrs

from fivespot.adapters.node.files import file_stamp
from fivespot.adapters.node.service import installed_unit
from fivespot.adapters.node.state_files import read_state, write_state
from fivespot.adapters.options import is_given
from fivespot.agent.config.file import NothingToMatch, UnusableConfig, load_armed
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.config.config_map import with_known_keys
from fivespot.core.agent.config.file import MAX_BYTES, AgentConfig, InvalidConfig
from fivespot.core.agent.config.node_list import NO_LIST, SOURCE, listed_in
from fivespot.core.agent.install.units import follows_node
from fivespot.core.names import AGENT_CONFIG
from fivespot.core.text import one_line


@attrs.frozen
class FileList:
    """The list in the file with this path."""

    name: str

    def stamp(self) -> object:
        """Return a value that changes with the list."""
        return file_stamp(self.name)

    def load(self) -> AgentConfig:
        """Return the list. Raise NothingToMatch without one, and UnusableConfig if it is refused."""
        return load_armed(self.name)


class NodeList:
    """The list on the Node. Until the Node has been read, it is the copy that the last agent has left.

    Args:
        copy: the path of that copy.
        telemetry: gets the problems of the copy. The agent also works without one.
    """

    name = SOURCE

    def __init__(self, copy: Path, telemetry: Telemetry) -> None:
        self._copy, self._telemetry = copy, telemetry
        self._text = read_copy(copy)

    def stamp(self) -> object:
        """Return a value that changes with the list."""
        return self._text

    def load(self) -> AgentConfig:
        """Return the list. Raise NothingToMatch without one, and UnusableConfig if it is refused."""
        return parse_listed(self._text)

    def take(self, text: str) -> bool:
        """Take the annotation of a Node that was just read, or "" without one. Return whether it is new."""
        # The copy has to be usable as a list of its own, as after a rollback.
        if (text := with_known_keys(text)) == self._text:
            return False
        self._text = text
        try:
            parse_listed(text)
        except NothingToMatch:
            self._store("")
        except UnusableConfig:
            # The watcher reports it. The previous list stays in force, also after a restart.
            pass
        else:
            self._store(text)
        return True

    def _store(self, text: str) -> None:
        try:
            if text:
                self._copy.parent.mkdir(exist_ok=True)
            write_state(self._copy, text.encode(errors="replace") or None)
        except OSError as error:
            why = f"{self._copy}: {error.strerror}; after a restart, the agent has to read its Node first"
            self._telemetry.log("warning", why)


def read_copy(path: Path) -> str:
    """Return the copy of the Node's list; empty if it is missing or damaged."""
    return read_state(path, _usable_text, "the agent has no list until it has read its Node", MAX_BYTES) or ""


def _usable_text(content: bytes) -> str:
    try:
        parse_listed(text := content.decode())
    except UnusableConfig as error:
        raise ValueError(error) from None
    return text


def parse_listed(text: str) -> AgentConfig:
    """Return the list in a Node's annotation. Raise NothingToMatch without one, or UnusableConfig."""
    if not text:
        raise NothingToMatch(NO_LIST)
    try:
        config = listed_in(text)
    except InvalidConfig as error:
        raise UnusableConfig(
            f"the annotation {AGENT_CONFIG} of the Node is refused ({one_line(str(error), 300)}); "
            "if the controller is newer than this agent, upgrade the agent"
        ) from None
    if not config.armed:
        raise NothingToMatch(f"{SOURCE} names no program that the agent can look for; run `5spot lint` on it")
    return config


def service_follows_node() -> bool:
    """Whether a command without --config is about an installed agent that takes its list from its Node."""
    try:
        return not is_given("config") and follows_node(installed_unit("/"))
    except OSError:
        return False
