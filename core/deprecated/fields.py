"""Deprecated fields of `Policy` and `Observation`, which inherit them."""

from datetime import timedelta
from enum import Enum
from typing import TYPE_CHECKING, TypeVar

import attrs


@attrs.frozen(kw_only=True)
class DeprecatedPolicyFields:
    """Deprecated. A drained Node stays for `agent_grace` while `Observation.agent_present` is true."""

    agent_grace: timedelta = attrs.field(default=timedelta(seconds=30), repr=False)
    _pods_to_machine: timedelta | None = attrs.field(default=None, repr=False)
    if TYPE_CHECKING:
        pod_stop_wait: timedelta

    def __attrs_post_init__(self) -> None:
        """Move a value passed as `pods_to_machine`, the deprecated name, to `pod_stop_wait`."""
        # Store the value once, so that `attrs.evolve` can change it by either name.
        if self._pods_to_machine is not None:
            object.__setattr__(self, "pod_stop_wait", self._pods_to_machine)
            object.__setattr__(self, "_pods_to_machine", None)

    @property
    def pods_to_machine(self) -> timedelta:
        """Deprecated name of `pod_stop_wait`."""
        return self.pod_stop_wait


@attrs.frozen(kw_only=True)
class DeprecatedObservationFields:
    """The deprecated parts of an observation.

    Attributes:
        agent_present: whether a removal waits `Policy.agent_grace` for the agent. The controller never sets
            it.
    """

    agent_present: bool = attrs.field(default=False, repr=False)


E = TypeVar("E", bound=Enum)


def kind_of_phrase(step: str, kinds: type[E]) -> E:
    """Derive `Failure.kind` from the text `step`, for callers that were written before that field existed.

    The result is the first kind whose value is a prefix of `step`.
    """
    return next(kind for kind in kinds if step.startswith(kind.value))
