"""5-Spot: lend machines that people own to a Kubernetes cluster while their owners do not need them.

The library is `fivespot.core`; this package itself only opens files for it, and shows its results.
"""

# Imports are inside the functions, so that importing fivespot.core alone loads no YAML reader or template.
# ruff: noqa: PLC0415

from __future__ import annotations

from typing import TYPE_CHECKING

from fivespot._version import VERSION

if TYPE_CHECKING:
    from collections.abc import Iterable
    from os import PathLike

    from fivespot.cli.shared.calendars.rules.conversion import CalendarSchedule
    from fivespot.cli.shared.calendars.schedules import exchange_schedule, ics_schedule
    from fivespot.cli.shared.views.notebook import Page
    from fivespot.core.library.fleet import Fleet
    from fivespot.core.library.simulation.results import Run

__all__ = ["CalendarSchedule", "exchange_schedule", "ics_schedule", "load", "show"]
__version__ = VERSION

if not TYPE_CHECKING:  # for mypy, a `__getattr__` would make each misspelt name valid

    def __getattr__(name: str) -> object:
        if name not in __all__:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        from fivespot.cli.shared.calendars import schedules

        return getattr(schedules, name)

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})


def load(
    paths: Iterable[str | PathLike[str]] | str | PathLike[str],
    *,
    kustomize: bool = False,
    strict: bool = True,
) -> Fleet:
    """Read a fleet from files, folders and `-` (standard input), as kubectl would read them.

    With `kustomize`, a folder with a kustomization is built by the program kustomize or kubectl. With
    `strict=False`, as for `lint`, what cannot be read, or would be refused by a cluster, is left out and
    listed in `Fleet.problems`.

    Raises:
        FivespotError: with `strict`, if there is any problem, a misspelt reference to a provider, a
            kustomization that changes the objects and was not built, or neither a machine nor a provider.
    """
    import os

    from fivespot.adapters.files.fleet import load as load_files
    from fivespot.core.library.fleet import require_whole
    from fivespot.core.public.arguments import one_or_many, require_flag

    require_flag("kustomize", kustomize)
    require_flag("strict", strict)
    named = one_or_many("paths", paths, str | bytes | os.PathLike, "a path")
    files = [os.fsdecode(path) for path in named]
    fleet = load_files(files, kustomize=kustomize, as_deployed=strict)
    if strict:
        require_whole(fleet, f"{files}; check the path")
    return fleet


def show(run: Run, *, timezone: str | None = None) -> Page:
    """Return the page of `5spot simulate -o html`. A notebook displays it, and `.html` has its text.

    Its times are in `timezone`, or in the zone of most machines. An unknown zone raises InvalidSpec.
    """
    from fivespot.cli.shared.views.notebook import page_of_run

    return page_of_run(run, timezone)
