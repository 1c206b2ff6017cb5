"""Values that several kinds share: names and their bounds, metadata, conditions, references."""

import re
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Final

import attrs

from fivespot.core.api.schema import Bounds, Rule, prop

_LABEL_NAME: Final = "[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?"
_PREFIX_LENGTH: Final = 253
_KEY_LENGTH: Final = _PREFIX_LENGTH + 1 + 63
# Kubernetes checks the length of the whole name alone, not 63 for each label as DNS would.
_SUBDOMAIN: Final = "[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*"

OBJECT_NAME: Final = Bounds(
    pattern=f"^{_SUBDOMAIN}$",
    min_length=1,
    max_length=253,
    remedy="write an RFC 1123 name: lower case letters, digits, '-' and '.', at most 253 characters, "
    "with a letter or digit at both ends and around each '.'",
)
KIND_NAME: Final = Bounds(
    pattern="^[A-Z][A-Za-z0-9]{0,62}$",
    min_length=1,
    max_length=63,
    states="PascalCase",
    remedy="write the kind in PascalCase, as `kubectl api-resources` shows it",
)
QUALIFIED_KEY: Final = Bounds(
    pattern=f"^({_SUBDOMAIN}/)?{_LABEL_NAME}$",
    min_length=1,
    max_length=_KEY_LENGTH,
    remedy="write a qualified name such as example.com/role: an optional DNS prefix, '/', "
    "and at most 63 letters, digits, '-', '_' or '.', with a letter or digit at both ends",
)
LABEL_VALUE: Final = Bounds(
    pattern=f"^({_LABEL_NAME})?$",
    max_length=63,
    remedy="write at most 63 letters, digits, '-', '_' or '.', beginning and ending with a letter or digit",
)


def is_qualified_key(key: str) -> bool:
    """Whether `key` can be the key of a label, an annotation or a taint."""
    prefix = key.rpartition("/")[0]
    return len(prefix) <= _PREFIX_LENGTH and re.fullmatch(str(QUALIFIED_KEY.pattern), key) is not None


QUALIFIED_KEYS: Final = Rule(
    cel=f"self.all(key, key.indexOf('/') <= {_PREFIX_LENGTH} && key.matches('{QUALIFIED_KEY.pattern}'))",
    holds=lambda value: all(is_qualified_key(key) for key in value),
    states="keys are qualified names",
    remedy=f"every key must be a qualified name: {QUALIFIED_KEY.remedy}",
)
KEY_PREFIX_LENGTH: Final = Rule(
    cel=f"self.indexOf('/') <= {_PREFIX_LENGTH}",
    holds=lambda value: len(value.rpartition("/")[0]) <= _PREFIX_LENGTH,
    remedy=f"write at most {_PREFIX_LENGTH} characters before the '/'",
)


MOST_CONDITIONS: Final = 64
"""The API server refuses a status with more conditions than this."""


@attrs.frozen(kw_only=True)
class Condition:
    """A condition after metav1.Condition: merged by type; the time moves only when `status` does."""

    type: str = prop("Type of the condition.", bounds=Bounds(min_length=1, max_length=316))
    status: str = prop("True, False or Unknown.", bounds=Bounds(enum=("True", "False", "Unknown")))
    reason: str = prop("The cause, in one word.", default="", bounds=Bounds(max_length=1024))
    message: str = prop("One sentence for people.", default="", bounds=Bounds(max_length=32768))
    last_transition_time: datetime | None = prop("When `status` last changed.", default=None)
    observed_generation: int | None = prop(
        "The generation of the spec that this condition describes.", default=None
    )


@attrs.frozen(kw_only=True)
class ObjectReference:
    """An object in the machine's own namespace."""

    api_version: str = prop("Group and version.", default="")
    kind: str = prop("Kind.", default="")
    name: str = prop("Name.", default="")
    uid: str | None = prop("Unique id.", default=None)


@attrs.frozen(kw_only=True)
class OwnerReference:
    """An entry of `metadata.ownerReferences`."""

    api_version: str = ""
    kind: str = ""
    name: str = ""
    uid: str = ""
    controller: bool = False


NO_TEXTS: Final[Mapping[str, str]] = {}
"""The empty labels or annotations, shared to save memory: 10,000 machines have 100,000 such mappings."""


@attrs.frozen(kw_only=True)
class Metadata:
    """The parts of `metadata` that the core reads, without `managedFields`. Instants are UTC."""

    name: str
    namespace: str = ""
    uid: str = ""
    resource_version: str = ""
    generation: int = 0
    labels: Mapping[str, str] = NO_TEXTS
    annotations: Mapping[str, str] = NO_TEXTS
    finalizers: tuple[str, ...] = ()
    owners: tuple[OwnerReference, ...] = ()
    created_at: datetime | None = None
    deleting_since: datetime | None = None

    @property
    def key(self) -> str:
        """`namespace/name`."""
        return f"{self.namespace}/{self.name}"

    @property
    def deleting(self) -> bool:
        """Whether the object has a deletion timestamp."""
        return self.deleting_since is not None


MESSAGE_LENGTH: Final = 4096
"""A condition's message is cut to this length. Above the CRD's higher limit, the whole status is refused."""


def in_brief(message: str, limit: int = MESSAGE_LENGTH) -> str:
    """Return the message, cut to `limit` characters. It may quote long texts of other programs."""
    return message if len(message) <= limit else f"{message[: limit - 3]}..."


def condition(conditions: Sequence[Condition], of_type: str) -> Condition | None:
    """Return the condition of that type, or None."""
    return next((entry for entry in conditions if entry.type == of_type), None)
