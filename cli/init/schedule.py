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
from fivespot.cli.init.rules.schedule_column import ScheduleColumn, without_schedule
from fivespot.cli.init.rules.schedule_file import schedules_in, with_schedule_of_file
from fivespot.cli.shared.fleets.from_files import PATH, load_fleet, require_no_fleet_problems
from fivespot.cli.shared.options.objects import OBJECT
from fivespot.cli.shared.printing.remarks import echo_remarks
from fivespot.core.library.fleet import Provider
from fivespot.core.public.remarks import warning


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


def with_schedule(pattern: FleetPattern, schedule: str | ScheduleFile | ScheduleColumn) -> FleetPattern:
    """Return the pattern with the schedule of `--schedule`, or with none for a column."""
    if isinstance(schedule, ScheduleColumn):
        return without_schedule(pattern, schedule)
    if isinstance(schedule, ScheduleFile):
        pattern, warnings = with_schedule_of_file(pattern, _read(schedule), schedule.label, datetime.now(UTC))
        echo_remarks(warnings)
        return pattern
    if hint := _hint_on_name(schedule):
        echo_remarks(
            [warning("ScheduleReadAsName", schedule, f"--schedule {schedule} is read as a name", hint)]
        )
    return with_schedule_name(pattern, schedule)


def schedule_column(heading: str, schedule: str | ScheduleFile | None) -> ScheduleColumn:
    """Read the schedules for `--schedule-by`. Fail with a usage error unless `--schedule` is a file."""
    if isinstance(schedule, ScheduleFile):
        return ScheduleColumn(heading=heading, file=schedule.label, providers=_read(schedule))
    message = "--schedule-by needs --schedule with a file or a folder of the schedules"
    if schedule is not None:
        message += f", but {schedule} is read as a name"
        message += f"; {hint}" if (hint := _hint_on_name(schedule)) else ""
    raise click.UsageError(message)


def _read(file: ScheduleFile) -> list[Provider]:
    fleet = load_fleet([file.path], click.get_current_context().params.get("allowed"))
    require_no_fleet_problems(fleet, done="printed")
    return schedules_in(fleet, file.label)


def _hint_on_name(name: str) -> str:
    if os.path.isdir(name):
        return f"for the folder, write ./{name}"
    if name.endswith(ENDINGS):
        return "that file is missing or empty"
    if name.endswith(".ics"):
        return f"make a schedule of such a file with `5spot calendar --ics {name} --name NAME`"
    return f"for the file, write ./{name}" if _has_content(name) else ""


def _has_content(path: str) -> bool:
    # The shell has just emptied the file of `--schedule lab.yaml > lab.yaml`.
    return os.path.isfile(path) and os.path.getsize(path) > 0  # noqa: PTH202
