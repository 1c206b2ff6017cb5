"""Names of objects on the command line. A machine is `desk-1`, `sm/desk-1` or `floor/desk-1`."""

import re
from typing import Final

import click

from fivespot.core.api.common import OBJECT_NAME
from fivespot.core.names import MACHINE_GROUP
from fivespot.core.texts.object_names import as_name, shortened_name

_KINDS: Final = ("sm", "scheduledmachine", "scheduledmachines")
_LONGEST: Final = 63
"""The CRD refuses longer machine names, because they become label values. Namespaces have the same limit."""


def _is_machine_kind(text: str) -> bool:
    """Whether kubectl accepts the text as the kind ScheduledMachine."""
    return text.lower().removesuffix(f".{MACHINE_GROUP}") in _KINDS


class ObjectName(click.ParamType[str]):
    """A click parameter type for the name of a Kubernetes object.

    Args:
        what: the kind of object, for messages, such as `a namespace`.
        longest: the maximum length of the name.
        dots: whether the name may have dots. Namespaces may not.
    """

    name = "name"

    def __init__(self, what: str, longest: int, *, dots: bool = True) -> None:
        self._what = what
        self._longest = longest
        self._dots = dots

    def convert(self, value: object, param: click.Parameter | None, ctx: click.Context | None) -> str:
        """Check the name, or fail with a usage error."""
        name = str(value)
        valid = re.fullmatch(str(OBJECT_NAME.pattern), name) and (self._dots or "." not in name)
        if len(name) > self._longest or not valid:
            letters = "digits, '-' and '.'" if self._dots else "digits and '-'"
            remedy = f"lower case letters, {letters}, at most {self._longest} characters"
            self.fail(f"{name!r} is not a valid name of {self._what}; write {remedy}", param, ctx)
        return name


class MachineName(ObjectName):
    """A click parameter type for `NAME` or `NAMESPACE/NAME`. A leading `sm/` is accepted and removed."""

    name = "machine"

    def convert(self, value: object, param: click.Parameter | None, ctx: click.Context | None) -> str:
        """Return the name without `sm/`, or fail with a usage error."""
        *prefixes, name = str(value).split("/")
        if prefixes and _is_machine_kind(prefixes[0]):
            del prefixes[0]
        if len(prefixes) > 1:
            self.fail(f"{value!r}: write NAME, sm/NAME or NAMESPACE/NAME", param, ctx)
        namespace = [NAMESPACE.convert(part, param, ctx) for part in prefixes]
        return "/".join([*namespace, super().convert(self._object_name(name), param, ctx)])

    def _object_name(self, typed: str) -> str:
        return typed


class MachineNameAsInSheet(MachineName):
    """Also accepts a name that `5spot init` would rename, such as `Lab PC 3`. A valid name means itself.

    It is only for commands that read: `desk-1*` must not change the machine `desk-1`.
    """

    def _object_name(self, typed: str) -> str:
        name = shortened_name(as_name(typed))
        return name if re.fullmatch(str(OBJECT_NAME.pattern), name) else typed  # an error quotes the user


MACHINE: Final = MachineName("a machine", _LONGEST)
MACHINE_AS_IN_SHEET: Final = MachineNameAsInSheet("a machine", _LONGEST)
OBJECT: Final = ObjectName("an object", int(OBJECT_NAME.max_length or 0))
NAMESPACE: Final = ObjectName("a namespace", _LONGEST, dots=False)
