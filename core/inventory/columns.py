"""The columns of a sheet of hosts: the field that each one sets, and how its cells are read."""

import ipaddress
import re
from collections.abc import Callable
from typing import Any, Final

import attrs

from fivespot.core.api.common import OBJECT_NAME

HOST: Final = "spec.infrastructureSpec.spec"
REQUIRED: Final = ("name", "address")
_HOST_NAME: Final = re.compile(
    r"(?=.{1,253}$)([a-z0-9_][a-z0-9_-]{0,62}\.)*[a-z][a-z0-9_-]{0,62}|(?=.*[a-z])[0-9][a-z0-9_-]{1,62}"
)
_LAST_PORT: Final = 65_535


def _address(text: str) -> str:
    if _HOST_NAME.fullmatch(name := text.lower().removesuffix(".")):
        return name
    try:
        return str(ipaddress.ip_address(text))
    except ValueError:
        raise ValueError("write an IP address or a host name, without port and user") from None


def _number(text: str) -> int:
    if (match := re.fullmatch("([0-9]{1,9})([.,]00?)?", text)) is None:
        raise ValueError("write a whole number")
    return int(match[1])


def _port(text: str) -> int:
    if not 0 < (port := _number(text)) <= _LAST_PORT:
        raise ValueError(f"write a port from 1 to {_LAST_PORT}")
    return port


def _secret(text: str) -> str:
    if not re.fullmatch(str(OBJECT_NAME.pattern), text.lower()):
        raise ValueError("write the name of a Secret: letters, digits, '-' and '.'")
    return text.lower()


def _entries(text: str) -> list[str]:
    return list(dict.fromkeys(filter(None, map(str.strip, re.split("[,;\n]", text)))))


def _labels(text: str) -> dict[str, str]:
    pairs = [entry.partition("=") for entry in _entries(text)]
    if not all(equals for _, equals, _ in pairs):
        raise ValueError("write key=value, several with commas or semicolons")
    return {key.strip(): value.strip() for key, _, value in pairs}


@attrs.frozen
class Column:
    """The field that a column sets, and the reader of its cells. The reader's ValueError says what to write."""

    field: str
    read: Callable[[str], Any]


COLUMNS: Final = {
    "name": Column("metadata.name", str.lower),
    "address": Column(f"{HOST}.address", _address),
    "namespace": Column("metadata.namespace", str.lower),
    "labels": Column("metadata.labels", _labels),
    "programs": Column("spec.killIfCommands", _entries),
    "priority": Column("spec.priority", _number),
    "port": Column(f"{HOST}.port", _port),
    "ssh_user": Column(f"{HOST}.user", str),
    "ssh_secret": Column(f"{HOST}.sshKeyRef.name", _secret),
}
