"""Finds the entries of a list that lead through a link which the service cannot read.

The service is root without CAP_DAC_OVERRIDE, so the mode of a folder applies to it. A shell with sudo can
still follow the link.
"""

import functools
import os
import stat
from collections.abc import Iterator, Sequence
from contextlib import suppress

from fivespot.adapters.node.links import denied_folder, read_link, real_path, steps_of
from fivespot.adapters.node.workers import Hangs, call_in_worker, read_with_hang_guard
from fivespot.core.agent.config.patterns import Pattern
from fivespot.core.agent.matching.normal_form import leading_paths
from fivespot.core.texts.phrases import one_line


def closed_folder_warnings(patterns: Sequence[Pattern]) -> Iterator[str]:
    """Yield a warning for each such entry, and for each that this command cannot follow either."""
    for pattern in patterns:
        if not (paths := leading_paths(pattern)):
            continue
        read = functools.partial(_problem, paths)
        try:
            problem = call_in_worker(functools.partial(read_with_hang_guard, f"entry {pattern.text}", read))
        except Hangs:
            problem = "its lookup hangs; check the host's network mounts"
        if problem:
            yield one_line(f"{pattern.entry!r}: {problem}")


def _problem(paths: Sequence[bytes]) -> str:
    path = next(filter(os.path.lexists, reversed(paths)), paths[0])
    real = real_path(path, read_link) or path
    if folder := denied_folder(real):
        return (
            f"this command may not enter {os.fsdecode(folder)}, so it cannot tell whether the service can "
            "follow the path; list what `realpath` prints for the owner"
        )
    steps = steps_of(path)
    for folder in filter(_is_closed_to_service, steps):
        if link := next((it for it in steps if it.startswith(folder + b"/") and read_link(it)), None):
            slash = "/" if path.endswith(b"/") else ""
            return (
                f"the mode of {os.fsdecode(folder)} keeps the service from reading the link "
                f"{os.fsdecode(link)}; list the real path, {os.fsdecode(real)}{slash}"
            )
    return ""


def _is_closed_to_service(folder: bytes) -> bool:
    with suppress(OSError):
        status = os.lstat(folder)
        if status.st_uid == 0:
            return not status.st_mode & stat.S_IXUSR
        return not status.st_mode & (stat.S_IXGRP if status.st_gid == 0 else stat.S_IXOTH)
    return False
