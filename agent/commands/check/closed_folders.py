"""Finds the entries of a list that lead through a link which the service cannot read."""

import functools
import os
from collections.abc import Iterator, Sequence

from fivespot.adapters.node.links import denied_folder, is_closed_to_service, read_link, real_path, steps_of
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
    for folder in filter(is_closed_to_service, steps):
        if link := next((it for it in steps if it.startswith(folder + b"/") and read_link(it)), None):
            slash = "/" if path.endswith(b"/") else ""
            return (
                f"the mode of {os.fsdecode(folder)} keeps the service from reading the link "
                f"{os.fsdecode(link)}; list the real path, {os.fsdecode(real)}{slash}"
            )
    return ""
