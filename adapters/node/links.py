"""Follows symbolic links below another root folder."""

import os
from collections.abc import Callable
from typing import Final

_MAX_LINKS: Final = 40
"""The kernel has the same limit. See path_resolution(7)."""


def real_path(path: bytes, root: bytes, visit: Callable[[bytes], object] = lambda _: None) -> bytes | None:
    """Return an absolute path without links, as seen from this root folder; None for a loop of links.

    `os.path.realpath` would follow an absolute link out of `root`.
    `visit` gets each file and folder on the way.
    """
    real = b""
    remaining = path.split(b"/")
    links = 0
    while remaining and links <= _MAX_LINKS:
        name = remaining.pop(0)
        if name == b"..":
            real = real.rpartition(b"/")[0]
        elif name not in (b"", b"."):
            visit(real + b"/" + name)
            try:
                target = os.readlink(root + real + b"/" + name)  # noqa: PTH115 - bytes
            except OSError:  # it is no link
                real += b"/" + name
            else:
                real = b"" if target.startswith(b"/") else real
                remaining = target.split(b"/") + remaining
                links = links + 1
    return None if remaining else real
