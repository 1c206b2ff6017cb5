"""The sources of hours outside a sheet: `--schedule` with a name or a file, and this computer's zone.

A name may have dots, so `xnys.yaml` can be both. It is a file only with the ending of a manifest, and if that
file has content. Any other valid name is a name, whatever the current folder contains.
"""

import os
from collections.abc import Iterable

import attrs
import click
from click.shell_completion import CompletionItem

from fivespot.adapters.files.unread import ENDINGS
from fivespot.cli.init.rules.pattern import OfferedSchedules
from fivespot.cli.init.rules.schedule_file import require_distinct_names, schedules_in
from fivespot.cli.shared.fleets.from_files import PATH, explained_by, load_fleet, require_no_fleet_problems
from fivespot.cli.shared.options.objects import OBJECT
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.public.remarks import Remark
from fivespot.core.schedule.typed_hours import read_zone
from fivespot.core.times import zones


@attrs.frozen
class ScheduleFile:
    """A value of `--schedule` that is a path, or `-`."""

    path: str

    @property
    def label(self) -> str:
        """The file's name for messages."""
        return "standard input" if self.path == "-" else self.path


class NameOrFile(click.ParamType[str | ScheduleFile]):
    """The click type of `--schedule`."""

    name = "schedule"

    def convert(
        self, value: object, param: click.Parameter | None, ctx: click.Context | None
    ) -> str | ScheduleFile:
        """Return the name or the file, or fail with a usage error if the value is neither."""
        text = str(value)
        try:
            OBJECT.convert(text, param, ctx)
        except click.BadParameter as error:
            if text == "-" or os.path.exists(text):
                return ScheduleFile(text)
            self.fail(f"there is no such file, and {error.message}", param, ctx)
        return ScheduleFile(text) if text.endswith(ENDINGS) and _has_content(text) else text

    def shell_complete(
        self, ctx: click.Context, param: click.Parameter, incomplete: str
    ) -> list[CompletionItem]:
        """Complete paths."""
        return PATH.shell_complete(ctx, param, incomplete)


def read_schedules(
    files: Iterable[ScheduleFile], allowed: AllowedGroups, *, kustomize: bool
) -> tuple[OfferedSchedules, list[Remark]]:
    """Return the schedules of the files, and remarks. End the command if one has none, or is invalid."""
    by_file = {}
    remarks: list[Remark] = []
    with explained_by(remarks):
        for file in files:
            fleet = load_fleet([file.path], allowed, kustomize=kustomize)
            remarks += fleet.remarks
            require_no_fleet_problems(fleet, done="printed")
            by_file[file.label] = schedules_in(fleet, file.label)
        require_distinct_names(schedules := OfferedSchedules(by_file))
    return schedules, remarks


def advice_on_name(name: str) -> str:
    """Return what to write if `--schedule NAME` names no schedule."""
    if os.path.isdir(name):
        return f"for the folder, write ./{name}"
    if name.endswith(ENDINGS):
        return "a file of that name is missing or empty"
    if name.endswith(".ics"):
        return f"make a schedule of such a file with `5spot calendar --ics {name} --name NAME`"
    return f"for the file, write ./{name}" if _has_content(name) else "correct it, or give --schedule FILE"


def local_zone() -> str | None:
    """Return this computer's zone; None if it is unknown, or UTC, which servers have anywhere."""
    named = os.environ.get("TZ", "").lstrip(":") or "/etc/localtime"
    name = os.path.realpath(named).rpartition("zoneinfo/")[2] if named.startswith("/") else named
    try:
        zone = read_zone(zones.canonical(name))
    except ValueError:
        return None
    return None if zone == "UTC" else zone


def _has_content(path: str) -> bool:
    # The shell has just emptied the file of `--schedule lab.yaml > lab.yaml`.
    return os.path.isfile(path) and os.path.getsize(path) > 0  # noqa: PTH202
