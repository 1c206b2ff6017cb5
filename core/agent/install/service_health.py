"""Whether the installed service protects the owner, for `check` and `install`.

The service has another environment and fewer rights than a shell, so only the service itself can tell.
Its answer to `5spot-agent status` does, also while it still runs the last release.
"""

import enum
from collections.abc import Sequence
from typing import Final, NamedTuple

from fivespot.core.agent.matching.process import UNIT
from fivespot.core.agent.owner.status import (
    CANNOT_CHECK,
    HANGS,
    IN_NO_CLUSTER,
    MAY_MISS,
    NO_ANSWER,
    NOT_READ_YET,
    REFUSES_WRITES,
)

_UNIT: Final = UNIT.decode()
_SEE_LOG: Final = f"see `journalctl --unit {_UNIT}`"
_UNLIKE_A_SHELL: Final = (
    "Unlike a shell with sudo, it reads only files that belong to root or are open to it, "
    f"and gets HTTPS_PROXY and NO_PROXY only from `systemctl edit {_UNIT}`"
)
_NO_NODE: Final = ("there is no Node ", "wait until this host joins a cluster")


class ServiceState(enum.Enum):
    """What the service does. The value continues a sentence that begins with the unit's name."""

    CONNECTED = "runs, and has read its Node"
    NO_NODE = "runs, and finds no Node"
    """As before the first join, and between the loans of Cluster API."""
    STARTING = "runs, but has not read its Node yet"
    SLOW = "runs, but the API server answers it slowly or not at all"
    """Its last read has succeeded, and the next one has not ended."""
    CUT_OFF = "cannot use its Node, so no program gives this host back"
    REFUSED = "may not write to its Node"
    IMPAIRED = "may miss the owner's programs"
    STOPPED = "does not run, so no program gives this host back"
    NO_SOCKET = "runs, but cannot be asked, so it is unknown whether it can use its Node"
    """For example, a drop-in of the unit names another socket."""


class ServiceHealth(NamedTuple):
    """A state, and its cause in the service's own words."""

    state: ServiceState
    cause: str = ""

    @property
    def is_pending(self) -> bool:
        """Whether the service still waits for the API server."""
        return self.state in (ServiceState.STARTING, ServiceState.SLOW)

    @property
    def is_normal(self) -> bool:
        """Whether it needs neither a warning nor a failure."""
        return self.state in (ServiceState.CONNECTED, ServiceState.NO_NODE)

    @property
    def is_unknown(self) -> bool:
        """Whether the service may well protect the owner, but has not shown it."""
        return self.state in (ServiceState.SLOW, ServiceState.NO_SOCKET)

    @property
    def text(self) -> str:
        """The message, with the remedy."""
        text = f"{_UNIT} {self.state.value}"
        if self.cause:
            text += f": {self.cause}"
        if self.state is ServiceState.STOPPED:
            return f"{text}; run `systemctl start {_UNIT}`, and {_SEE_LOG}"
        if self.state in (ServiceState.CUT_OFF, ServiceState.STARTING):
            return f"{text}; {_SEE_LOG}. {_UNLIKE_A_SHELL}"
        return text if self.is_normal else f"{text}; {_SEE_LOG}"


def health_in(status: Sequence[str], *, node_exists: bool = False) -> ServiceHealth:
    """Judge the lines of `5spot-agent status`. `node_exists` says that the caller has read the Node."""
    for line in status:
        if line.startswith(HANGS):
            return ServiceHealth(ServiceState.IMPAIRED, "a read of the host hangs")
        for words, state in ((MAY_MISS, ServiceState.IMPAIRED), (REFUSES_WRITES, ServiceState.REFUSED)):
            if line.startswith(words):
                return ServiceHealth(state, line.removeprefix(words).removesuffix("."))
    cause = status[0].partition(CANNOT_CHECK)[2].removesuffix(".")
    if status[0] == IN_NO_CLUSTER or any(words in cause for words in _NO_NODE):
        if node_exists or "set --node-name" in cause:
            return ServiceHealth(
                ServiceState.CUT_OFF, cause or "it finds no kubeconfig, or no Node of its name"
            )
        return ServiceHealth(ServiceState.NO_NODE, cause)
    if cause == NO_ANSWER or cause.endswith(NOT_READ_YET):
        return ServiceHealth(ServiceState.SLOW if cause == NO_ANSWER else ServiceState.STARTING)
    return ServiceHealth(ServiceState.CUT_OFF if cause else ServiceState.CONNECTED, cause)
