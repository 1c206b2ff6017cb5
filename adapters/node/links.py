"""Follows symbolic links below another root folder, and finds the folders that prevent that."""

import os
import stat
from collections.abc import Callable
from contextlib import suppress
from typing import Final

_MAX_LINKS: Final = 40
"""The kernel has the same limit. See path_resolution(7)."""


def read_link(path: bytes) -> bytes | None:
    """Return the target of a link; None if the path is no link, or cannot be read."""
    try:
        # Unlike readlink, lstat already waits at the mount point of a dead mount, and not only below it.
        return os.readlink(path) if stat.S_ISLNK(os.lstat(path).st_mode) else None  # noqa: PTH115 - bytes
    except OSError:
        return None


def real_path(path: bytes, target_of: Callable[[bytes], bytes | None]) -> bytes | None:
    """Return an absolute path without links; None for a loop of links.

    `target_of` gets each file and folder on the way, and reads it as `read_link` does, below any root folder.
    `os.path.realpath` would follow an absolute link out of that root.
    """
    resolved = b""
    remaining = path.split(b"/")
    links_followed = 0
    while remaining and links_followed <= _MAX_LINKS:
        name = remaining.pop(0)
        if name == b"..":
            resolved = resolved.rpartition(b"/")[0]
        elif name not in (b"", b"."):
            target = target_of(resolved + b"/" + name)
            if target is None:
                resolved += b"/" + name
            else:
                if target.startswith(b"/"):
                    resolved = b""
                remaining = target.split(b"/") + remaining
                links_followed += 1
    return None if remaining else resolved


def steps_of(path: bytes) -> list[bytes]:
    """Return each folder, link and file through which an absolute path leads."""
    steps = []

    def visit(step: bytes) -> bytes | None:
        steps.append(step)
        return read_link(step)

    real_path(path, visit)
    return steps


def denied_folder(path: bytes, root: bytes = b"") -> bytes:
    """Return the folder in which the lookup of a result of `real_path` is denied; empty if it is not."""
    folder = path
    while folder and _is_denied(root + folder):
        folder = folder.rpartition(b"/")[0]
    return b"" if folder == path else folder


def _is_denied(path: bytes) -> bool:
    try:
        os.lstat(path)
    except OSError as error:
        return isinstance(error, PermissionError)
    return False


def folder_closed_to_service(path: bytes, root: bytes = b"") -> bytes:
    """Return what `denied_folder` would return in the agent's service."""
    folder = b""
    for name in path.split(b"/")[1:-1]:
        folder += b"/" + name
        if is_closed_to_service(root + folder):
            return folder
    return b""


def is_closed_to_service(folder: bytes) -> bool:
    """Whether a folder's mode keeps the service out, which is root without CAP_DAC_OVERRIDE. Ignore ACLs."""
    with suppress(OSError):
        status = os.lstat(folder)
        if not stat.S_ISDIR(status.st_mode):
            return False
        if status.st_uid == 0:
            return not status.st_mode & stat.S_IXUSR
        return not status.st_mode & (stat.S_IXGRP if status.st_gid == 0 else stat.S_IXOTH)
    return False
