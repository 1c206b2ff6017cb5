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
    resolved = b""
    remaining = path.split(b"/")
    links_followed = 0
    while remaining and links_followed <= _MAX_LINKS:
        name = remaining.pop(0)
        if name == b"..":
            resolved = resolved.rpartition(b"/")[0]
        elif name not in (b"", b"."):
            visit(resolved + b"/" + name)
            try:
                target = os.readlink(root + resolved + b"/" + name)  # noqa: PTH115 - bytes
            except OSError:  # it is no link
                resolved += b"/" + name
            else:
                if target.startswith(b"/"):
                    resolved = b""
                remaining = target.split(b"/") + remaining
                links_followed += 1
    return None if remaining else resolved
