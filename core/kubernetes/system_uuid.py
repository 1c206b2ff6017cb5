"""Recognise a computer by the `systemUUID` of its Node, which comes from the firmware."""

from typing import Final

_PLACEHOLDERS: Final = frozenset(
    {
        "00000000-0000-0000-0000-000000000000",
        "ffffffff-ffff-ffff-ffff-ffffffffffff",
        # Firmware stores the first three groups in either byte order, so each of these has two forms.
        "03000200-0400-0500-0006-000700080009",
        "00020003-0004-0005-0006-000700080009",
        "12345678-1234-5678-90ab-cddeefaabbcc",
        "78563412-3412-7856-90ab-cddeefaabbcc",
    }
)
"""Vendors leave these values on many computers."""


def is_same_computer(first_uuid: str, second_uuid: str) -> bool:
    """Whether two system UUIDs prove one computer. An empty one or a placeholder proves nothing."""
    uuid = first_uuid.lower()  # the case depends on the version of the kernel
    return bool(uuid) and uuid not in _PLACEHOLDERS and uuid == second_uuid.lower()
