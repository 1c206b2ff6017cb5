"""`5spot init --schedule`: a name, or a file.

A name may have dots, so `xnys.yaml` can be both. It is a file only with the ending of a manifest, and if that
file has content. Any other valid name is a name, whatever the current folder contains.
"""

import os
import sys
from datetime import UTC, datetime
from typing import BinaryIO

import attrs
import click
from click.shell_completion import CompletionItem

from fivespot.adapters.files.unread import ENDINGS
from fivespot.cli.init.rules.pattern import FleetPattern, with_schedule_name
from fivespot.cli.init.rules.schedule_file import with_schedule_of_file
from fivespot.cli.shared.fleets.from_files import PATH, load_fleet, require_no_fleet_problems
from fivespot.cli.shared.options.objects import OBJECT
from fivespot.core.texts.phrases import warning


@attrs.frozen
class ScheduleFile:
    """A value of `--schedule` that is a path, or `-`."""

    path: str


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


def require_fitting_options(
    file: str | ScheduleFile | None, *, timezone: str | None, like: str | None, sheet: BinaryIO | None
) -> None:
    """Fail with a usage error if another option contradicts `--schedule FILE`."""
    if not isinstance(file, ScheduleFile):
        return
    if timezone is not None:
        raise click.UsageError("--schedule FILE takes the time zone from its file; remove --timezone")
    is_sheet_piped = sheet is not None and sheet is getattr(sys.stdin, "buffer", None)
    if file.path == "-" and (like == "-" or is_sheet_piped):
        raise click.UsageError("only one of SHEET, --like and --schedule can be -; save the others as files")


def with_schedule(pattern: FleetPattern, schedule: str | ScheduleFile) -> tuple[FleetPattern, list[str]]:
    """Return the pattern with the schedule of `--schedule`, and warnings."""
    if isinstance(schedule, str):
        return with_schedule_name(pattern, schedule), _warnings_about_name(schedule)
    fleet = load_fleet([schedule.path], click.get_current_context().params.get("allowed"))
    require_no_fleet_problems(fleet, done="printed")
    file = "standard input" if schedule.path == "-" else schedule.path
    return with_schedule_of_file(pattern, fleet, file, datetime.now(UTC))


def _warnings_about_name(name: str) -> list[str]:
    if name.endswith(ENDINGS):
        why = "that file is missing or empty"
    elif name.endswith(".ics"):
        why = f"make a schedule of such a file with `5spot calendar --ics {name} --name NAME`"
    elif _has_content(name):
        why = f"for the file, write ./{name}"
    else:
        return []
    return [warning(f"--schedule {name} is read as a name; {why}")]


def _has_content(path: str) -> bool:
    # The shell has just emptied the file of `--schedule lab.yaml > lab.yaml`.
    return os.path.isfile(path) and os.path.getsize(path) > 0  # noqa: PTH202
