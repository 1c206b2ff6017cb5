"""Each key that 5-Spot puts on a Node: where it is, who writes it, its type, and what removes it.

The controller's cache, the patches that begin and end a loan, and docs/api.md follow from this table.
A test compares the admission policy with it.
"""

from collections.abc import Callable, Collection, Mapping
from datetime import datetime
from enum import Enum
from typing import Any, Final, Generic, Protocol, TypeVar

import attrs

from fivespot.core import names
from fivespot.core.api.cores import cores_in
from fivespot.core.api.duration import Duration
from fivespot.core.errors import InvalidSpec
from fivespot.core.protocol.heartbeat import read_heartbeat
from fivespot.core.protocol.pods import read_closed_pods
from fivespot.core.public.values import TextEnum
from fivespot.core.times.instant import from_unix_seconds, instant_or_none

T = TypeVar("T")


class HasMetadata(Protocol):
    """A Node, or any other value with its labels and annotations."""

    @property
    def labels(self) -> Mapping[str, str]: ...  # noqa: D102

    @property
    def annotations(self) -> Mapping[str, str]: ...  # noqa: D102


class KeyLocation(Enum):
    """Where a key is on the Node."""

    LABEL = "label"
    ANNOTATION = "annotation"
    TAINT = "taint"


class Writer(Enum):
    """Who may give a key a value."""

    AGENT = "the node agent"
    REQUESTER = "the node agent or a member of `5spot:reclaimers`"
    CONTROLLER = "the controller"
    ADMINISTRATOR = "an administrator"


class NodeStep(TextEnum):
    """A change to the Node of `spec.node`. The values are the verbs for a message."""

    CLAIM = "claim"
    LEND = "begin the loan of"
    OPEN = "open"
    CLOSE = "close"
    RETURN = "end the loan of"
    LEAVE = "give up"


@attrs.frozen
class Key(Generic[T]):
    """One label, annotation or taint of a Node.

    `read` parses its text, and returns None if that is malformed. `removed_by` has the steps that remove the
    key from a Node that stays in the cluster. The key is also removed when the rule that set it no longer
    applies.
    """

    name: str
    place: KeyLocation
    writer: Writer
    read: Callable[[str], T | None]
    removed_by: Collection[NodeStep]
    meaning: str

    def value_on(self, node: HasMetadata) -> T | None:
        """Return the parsed value of this label or annotation on `node`; None if missing or malformed."""
        text = (node.labels if self.place is KeyLocation.LABEL else node.annotations).get(self.name)
        return None if text is None else self.read(text)


def _unix_time(text: str) -> datetime | None:
    try:
        return from_unix_seconds(int(text))
    except (ValueError, OverflowError):
        return None


def _duration(text: str) -> Duration | None:
    try:
        return Duration.parse(text)
    except InvalidSpec:
        return None


_LABEL, _ANNOTATION, _TAINT = KeyLocation
_AGENT, _REQUESTER, _CONTROLLER, _ADMINISTRATOR = Writer
_NONE: Final = frozenset[NodeStep]()
_LEND, _RETURN, _LEAVE = ({step} for step in (NodeStep.LEND, NodeStep.RETURN, NodeStep.LEAVE))

# fmt: off
HEARTBEAT: Final = Key(names.AGENT_HEARTBEAT, _ANNOTATION, _AGENT, read_heartbeat, _LEND | _LEAVE,
    "what the agent watches for; renewed every two minutes")
KEPT_UNTIL: Final = Key(names.KEPT_UNTIL_ANNOTATION, _ANNOTATION, _REQUESTER, instant_or_none, _NONE,
    "the owner of a plain Node keeps it closed until then; the controller lowers an end beyond a week")
LENT_SINCE: Final = Key(names.LENT_SINCE, _ANNOTATION, _CONTROLLER, instant_or_none, _RETURN,
    "when the loan of a plain Node began; it stays until the end of the drain")
AWAY_FOR: Final = Key(names.AWAY_FOR_ANNOTATION, _ANNOTATION, _CONTROLLER, _duration, _LEAVE,
    "the value of `spec.reclaim.awayFor`")
ON_LOAD: Final = Key(names.ON_LOAD_ANNOTATION, _ANNOTATION, _CONTROLLER, cores_in, _LEAVE,
    "the value of `spec.reclaim.onLoad`")
WANTED_UNTIL: Final = Key(names.WANTED_UNTIL_ANNOTATION, _ANNOTATION, _CONTROLLER, instant_or_none, _LEAVE,
    "until then, the agent of a plain Node reports if the owner is away")
HAS_PODS: Final = Key(names.HAS_PODS_ANNOTATION, _ANNOTATION, _CONTROLLER, read_closed_pods, _LEND | _LEAVE,
    "a closed Node has pods of borrowers. `true`: its agent writes requests as during a loan; "
    "`staying`: a pod runs on; `ending`: each pod is ending")
AWAKE_UNTIL: Final = Key(names.AWAKE_UNTIL_LABEL, _LABEL, _CONTROLLER, _unix_time, _RETURN | _LEAVE,
    "the agent of a lent Node holds the sleep lock until then, in Unix seconds")
WAKE_AT: Final = Key(names.WAKE_AT_ANNOTATION, _ANNOTATION, _CONTROLLER, instant_or_none, _LEAVE,
    "with `spec.reclaim.wakeUp`, no loan of the plain Node begins before then, so its agent sets a timer; "
    "renewed each hour while the Node waits for its owner to leave")
RECHECK_AT: Final = Key(names.RECHECK_AT_ANNOTATION, _ANNOTATION, _CONTROLLER, instant_or_none, _LEAVE,
    "with `spec.reclaim.wakeUp`, the schedule is known only until then, so the host wakes to read its Node "
    "again; a `wake-at` of the same time announces no loan")
REQUEST: Final = (
    Key(names.RECLAIM_REQUESTED, _ANNOTATION, _REQUESTER, str, _LEND | _RETURN | _LEAVE,
        '`"true"` requests a reclaim: the machine leaves the cluster at once'),
    Key(names.RECLAIM_REASON, _ANNOTATION, _REQUESTER, str, _LEND | _RETURN | _LEAVE,
        "the reason of the request, at most 128 printable characters"),
    Key(names.RECLAIM_REQUESTED_AT, _ANNOTATION, _REQUESTER, instant_or_none, _LEND | _RETURN | _LEAVE,
        "the time of the request"),
)
TABLE: Final[tuple[Key[Any], ...]] = (
    HEARTBEAT, *REQUEST, KEPT_UNTIL, LENT_SINCE, AWAY_FOR, ON_LOAD, WANTED_UNTIL, HAS_PODS, AWAKE_UNTIL,
    WAKE_AT, RECHECK_AT,
    Key(names.AGENT_LABEL, _LABEL, _CONTROLLER, str, _LEAVE,
        f"with the value `{names.AGENT_LABEL_VALUE}`, the node agent runs here"),
    Key(names.AGENT_CONFIG_ANNOTATION, _ANNOTATION, _CONTROLLER, str, _LEAVE,
        "the list for a node agent that has none of its own, and whether the machine has `ownerFirst`"),
    Key(names.CLAIMED_BY_ANNOTATION, _ANNOTATION, _CONTROLLER, str, _LEAVE,
        "the machine that opens and closes a plain Node"),
    Key(names.RECLAIM_HOLD, _ANNOTATION, _CONTROLLER, str, _NONE,
        "a copy of the hold, for the next machine that lends a plain Node"),
    Key(names.CORDONED_BY, _ANNOTATION, _CONTROLLER, str, _NONE,
        "5-Spot has cordoned the Node"),
    Key(names.APPLIED_TAINTS, _ANNOTATION, _CONTROLLER, str, _LEAVE,
        "the taints that 5-Spot has set, as JSON"),
    Key(names.LENT_LABEL_AND_TAINT, _LABEL, _CONTROLLER, str, _RETURN | _LEAVE,
        "the Node is lent; `5spot init` uses the same key for a taint"),
    Key(names.HOURS_LEFT_LABEL, _LABEL, _CONTROLLER, str, _RETURN | _LEAVE,
        "with `spec.notice`, the whole hours that the loan still lasts"),
    *(Key(name, _LABEL, _CONTROLLER, str, _RETURN | _LEAVE, f"`hours-left` is at least {hours}")
        for name, hours in names.HOURS_BY_STAYS_LABEL.items()),
    Key(names.LEAVES_AT, _LABEL, _CONTROLLER, _unix_time, _RETURN | _LEAVE,
        "with `spec.notice`, the announced end, in Unix seconds"),
    Key(names.CONSENT_LABEL, _LABEL, _ADMINISTRATOR, str, _NONE,
        "the namespace whose machines may lend a plain Node"),
    Key(names.CLOSED_TAINT, _TAINT, _CONTROLLER, str, _NONE,
        "a plain Node is not lent"),
    Key(names.LEAVING_TAINT, _TAINT, _CONTROLLER, str, _LEAVE,
        "with `spec.notice`, the Node leaves soon"),
    Key(names.AGENT_TAINT, _TAINT, _CONTROLLER, str, _LEAVE,
        "the agent of a lent Node does not watch for the spec; with `requireAgent: false`, for nothing"),
    Key(names.MEMORY_TAINT, _TAINT, _CONTROLLER, str, _LEAVE,
        "with `ownerFirst`, the owner needs the memory"),
)
# fmt: on


def removed_by(step: NodeStep, place: KeyLocation) -> dict[str, None]:
    """Return the labels or annotations (`place`) to remove from a plain Node at a step such as a loan's end.

    Each key has the value None, which deletes it in a merge patch.
    """
    return dict.fromkeys(key.name for key in TABLE if key.place is place and step in key.removed_by)
