"""The formats of `simulate` that are pictures."""

from typing import Final

from fivespot.core.tools.simulation.results import Run

PICTURES: Final = ("calendar", "html")


def print_picture(run: Run, output: str, display_tz: str | None) -> None:
    """Print a run in one of PICTURES."""
    # ruff: noqa: PLC0415 - the other formats need neither rich nor jinja2
    if output == "calendar":
        from fivespot.cli.views.calendar import print_calendar

        print_calendar(run, display_tz)
    else:
        from fivespot.cli.views.page import print_page
        from fivespot.core.tools.views.overview import of_run

        print_page(of_run(run.fleet, run), display_tz)
