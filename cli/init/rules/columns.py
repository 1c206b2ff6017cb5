"""The columns of a sheet of hosts: the field that each one sets, and how its cells are read."""

import ipaddress
import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Final

import attrs

from fivespot.core.agent.config.patterns import ARGV_PREFIX
from fivespot.core.api.common import OBJECT_NAME
from fivespot.core.errors import short_repr_for_message
from fivespot.core.library.linting.addresses import REMEDY, unusable_kind
from fivespot.core.texts.object_names import as_name

HOST_SPEC_PATH: Final = "spec.infrastructureSpec.spec"
NODE_HEADINGS: Final = ("node", "node_name", "nodename")
_EXPORTED_NAMES: Final = (
    "asset_name",
    "cn",
    "hostname",
    "host_name",
    "computer_name",
    "computername",
    "machine_name",
    "device_name",
)
ADDRESS_HEADINGS: Final = (
    *("address", "dnshostname", "ip_address", "ipv4_address", "ipv4address", "primary_ip", "primary_ipv4"),
    *("ip", "ipv6_address", "ipv6address"),
)
ROOM: Final = "room"
"""In a sheet of plain Nodes, this column is a label without `--label`."""
HOURS: Final = "working_hours"
DAYS: Final = "working_days"
ZONE: Final = "timezone"
HOUR_COLUMNS: Final = (HOURS, DAYS, ZONE)
"""The columns that make a row's schedule; see `hour_columns`."""
SPELLINGS: Final = {
    HOURS: ("work_hours",),
    DAYS: ("work_days", "workdays"),
    ZONE: ("time_zone",),
    "programs": ("program", "program(s)", "killifcommands", "kill_if_commands"),
    "port": ("ssh_port", "sshport"),
    "ssh_user": ("sshuser", "ssh_username"),
    "ssh_secret": ("sshsecret",),
}
"""Other headings of optional columns. `Software` or `User` may mean something else in an export."""
_NO_ADDRESS: Final = ("dhcp", "dynamic", "static", "auto", "pending", "offline")
_HOST_NAME: Final = re.compile(
    r"(?=.{1,253}$)([a-z0-9_][a-z0-9_-]{0,62}\.)*[a-z][a-z0-9_-]{0,62}|(?=.*[a-z])[0-9][a-z0-9_-]{1,62}"
)
_LAST_PORT: Final = 65_535
# The comma of `--gpus=0,1` belongs to its entry.
_BETWEEN_PROGRAMS: Final = r"[;\n\t\u3001\uff0c\uff1b]|,(?![0-9]+(?:[,;\s]|$))"
_BRACKETS: Final = ("[]", "{}", "()")
_IN_BRACKETS: Final = re.compile(r"""\[([^][]*)\]|\{([^{}]*)\}|@?\((?=.*[,;'"\n])([^()]*)\)""")
"""A list of YAML, JSON, Python or PowerShell. `(sd-pam)` is the name of a process."""


def _read_name(text: str) -> str:
    # A leading sign such as `-` or `*` may mean that the row is struck out. `as_name` would silently drop it.
    if re.match(r"""[^\w(\["']""", text):
        raise ValueError("it begins with a mark; remove the mark, or write # instead to leave the row out")
    if re.fullmatch(r"(?i)(grand |sub-?)?totals?:?|sum:?", text):
        raise ValueError("it looks like a row of totals; write # before it to leave the row out")
    return as_name(text)


def _read_node_name(text: str) -> str:
    if re.search("[,;|\t]", text):
        raise ValueError(
            "it has a separator; write one Node in each row, and the header with the same separators"
        )
    return _read_name(text)


def _read_address(text: str) -> str:
    """Return a cell's host name or IP address, normalised and without a prefix length."""
    if (name := text.lower().removesuffix(".")) in _NO_ADDRESS:
        raise ValueError("it is a placeholder; write the host's IP address or full name, or delete the row")
    if kind := unusable_kind(text):
        raise ValueError(f"it is {kind}; {REMEDY}")
    if _HOST_NAME.fullmatch(name):
        return name
    try:
        ipaddress.ip_interface(text)
    except ValueError:
        raise ValueError(
            "write an IP address or a host name, without port and user; "
            "--column address=HEADING reads another column"
        ) from None
    return str(ipaddress.ip_address(text.partition("/")[0]))


def _read_number(text: str) -> int:
    """Parse the whole number in a cell. A spreadsheet may have saved 22 as `22.0` or `22,00`."""
    if (match := re.fullmatch("([0-9]{1,9})([.,]00?)?", text)) is None:
        raise ValueError("write a whole number")
    return int(match[1])


def _read_port(text: str) -> int:
    if not 0 < (port := _read_number(text)) <= _LAST_PORT:
        raise ValueError(f"write a port from 1 to {_LAST_PORT}")
    return port


def _read_secret_name(text: str) -> str:
    if not re.fullmatch(str(OBJECT_NAME.pattern), text.lower()):
        raise ValueError("write the name of a Secret: the letters a-z, digits, '-' and '.'")
    return text.lower()


def _split_entries(text: str, separator: str = "[,;\n]") -> list[str]:
    """Split a cell such as `[a, "b"]` into its distinct entries, without brackets and quotes.

    `separator` is a regular expression.
    """
    if bracketed := _IN_BRACKETS.fullmatch(text):
        text = "".join(bracketed.groups(""))  # the inside; each kind of bracket has its own group
    # An entry is in double quotes, in single quotes, or bare; each form has one group. A quoted entry with a
    # backslash counts as bare and keeps its quotes, because YAML, JSON and PowerShell read escapes
    # differently. A later check refuses it.
    entry_pattern = rf"""(?s) *+(?:"([^"\\]*)" *|'([^'\\]*)' *|(.*?))(?:{separator}|\Z)"""
    entries = ("".join(groups).strip() for groups in re.findall(entry_pattern, text))
    return list(dict.fromkeys(filter(None, entries)))


def program_entries(text: str) -> list[str]:
    """Return the `killIfCommands` of a cell such as `java; blender`.

    An entry that contains an unknown separator is not split here; `lint` reports it.

    Raises:
        ValueError: an entry has half a pair of brackets, and so would match no program.
    """
    entries = _split_entries(text, _BETWEEN_PROGRAMS)
    for entry in entries:
        # An `argv:` pattern may contain any text, also a single bracket. But a valid pattern begins with the
        # letter of a prefix: `[argv:x` is a piece of a broken list.
        is_free_text = ARGV_PREFIX in entry and entry[0].isalpha()
        if not is_free_text and any(entry.count(left) != entry.count(right) for left, right in _BRACKETS):
            raise ValueError(
                f"the entry {short_repr_for_message(entry)} has half a pair of brackets; "
                "write only the programs, such as java; blender"
            )
    return entries


def label_pairs(text: str) -> dict[str, str]:
    """Return the keys and values of a cell such as `floor=2; team=rates`, or raise ValueError."""
    pairs = [entry.partition("=") for entry in _split_entries(text)]
    if not all(equals for _, equals, _ in pairs):
        raise ValueError("write key=value, several with commas or semicolons")
    labels = {key.strip(): value.strip() for key, _, value in pairs}
    if any(labels[key.strip()] != value.strip() for key, _, value in pairs):
        raise ValueError("a key has two values; delete one")
    return labels


@attrs.frozen
class SheetColumn:
    """One column of a sheet: the manifest field that it sets, and the function that parses its cells.

    `read` raises a ValueError whose message says what to write.
    """

    field: str
    read: Callable[[str], Any]


COLUMNS: Final = {
    "name": SheetColumn("metadata.name", _read_name),
    "address": SheetColumn(f"{HOST_SPEC_PATH}.address", _read_address),
    "namespace": SheetColumn("metadata.namespace", as_name),
    "labels": SheetColumn("metadata.labels", label_pairs),
    "programs": SheetColumn("spec.killIfCommands", program_entries),
    "priority": SheetColumn("spec.priority", _read_number),
    "port": SheetColumn(f"{HOST_SPEC_PATH}.port", _read_port),
    "ssh_user": SheetColumn(f"{HOST_SPEC_PATH}.user", str),
    "ssh_secret": SheetColumn(f"{HOST_SPEC_PATH}.sshKeyRef.name", _read_secret_name),
}


@attrs.frozen
class SheetKind:
    """The columns of the sheets for one way of lending.

    Attributes:
        required: the accepted headings of each required column, best first. NetBox, Active Directory and
            Snipe-IT export their own headings.
        columns: all columns that are read.
    """

    required: Mapping[str, Sequence[str]]
    columns: Mapping[str, SheetColumn]


CLUSTER_API_SHEET: Final = SheetKind(
    {"name": ("name", *_EXPORTED_NAMES), "address": ADDRESS_HEADINGS}, COLUMNS
)
PLAIN_NODE_SHEET: Final = SheetKind(
    {"name": (*NODE_HEADINGS, "name", *_EXPORTED_NAMES, "host", "computer", "machine", "workstation")},
    {name: column for name, column in COLUMNS.items() if not column.field.startswith(HOST_SPEC_PATH)}
    | {"name": SheetColumn("metadata.name", _read_node_name)},
)
