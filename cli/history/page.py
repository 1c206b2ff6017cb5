"""`5spot history -o html`: one file without a script, with a month's hours and each host's windows."""

from collections.abc import Iterable, Iterator
from typing import Final

from fivespot.cli.history.rules import HistoryReport
from fivespot.cli.history.tables import (
    LAST_SIZE_TEXT,
    LENT_IS_NOT_USED_TEXT,
    RECORD_GAP_TEXT,
    month_name,
    resource_cells,
    resources_line,
)
from fivespot.cli.shared.printing.words import format_day_and_time
from fivespot.cli.shared.views.page import template_file, template_named
from fivespot.cli.shared.views.rules.windows import WindowOutcome, fault_in_words, result_of, why_not_lent
from fivespot.cli.shared.views.windows import hours, window_name
from fivespot.core.api.machine_record import Period
from fivespot.core.decision.record.sums import MAX_RECORDED_WINDOWS
from fivespot.core.library.history import is_lost, longest_faults, worst_first
from fivespot.core.public.remarks import Level, Remark

_USES: Final = {
    "lent": "Lent",
    "joining": "Joining",
    "owner": "With the owners",
    "administrator": "Kept out by an administrator",
    "fault": "Faults",
    "unknown": "Unknown",
}
"""The name of each part of the offered time, by its field in `Period`."""
_OPEN_ROWS: Final = 50
"""So many hosts are shown at first. The others are one click away."""


def page_of_history(report: HistoryReport, remarks: Iterable[Remark] = ()) -> str:
    """Return the report, with the command's warnings and notes, as one HTML page."""
    # The month's seconds of all hosts together. Without any record, an empty period shows zeros.
    sums = report.month_total() or Period(start=report.month, end=report.month)
    hosts = worst_first(report.histories)
    return template_named("history.html").render(
        style=template_file("page.css") + template_file("history.css"),
        report=report,
        notes=[each for each in remarks if each.level >= Level.NOTE],
        title="Lent computers",
        range=month_name(report.month),
        made=format_day_and_time(report.at, report.timezone, year=True),
        totals=[*_totals(report, sums)],
        sums=sums,
        parts=[(use, name, seconds) for use, name in _USES.items() if (seconds := getattr(sums, use))],
        faults=[(fault_in_words(it.reason), it.seconds) for it in longest_faults(sums)],
        first_hosts=hosts[:_OPEN_ROWS],
        other_hosts=hosts[_OPEN_ROWS:],
        results=[*WindowOutcome],
        windows=MAX_RECORDED_WINDOWS,
        gap=RECORD_GAP_TEXT,
        not_used=LENT_IS_NOT_USED_TEXT,
        last_size=LAST_SIZE_TEXT,
        resources=resources_line(report),
        resource_cells=resource_cells,
        hours=hours,
        share=_share,
        result_of=result_of,
        why_not_lent=why_not_lent,
        window_name=window_name,
    )


def _totals(report: HistoryReport, sums: Period) -> Iterator[tuple[str, str, str]]:
    """Yield the name, the figure and a caption of each headline total."""
    last_windows = report.last_windows()
    yield "Hours lent", f"{sums.lent / 3600:,.0f}", f"of {hours(sums.offered)} offered"
    yield "Share lent", _share(sums.lent, sums.offered), "of the offered time"
    yield (
        "Hours lost to faults",
        f"{sums.fault / 3600:,.0f}",
        f"{_share(sums.fault, sums.offered)} of the offered time",
    )
    hosts_lent = f"{sum(window.lent > 0 for window in last_windows):,} of {len(report.histories):,}"
    lost_windows = sum(map(is_lost, last_windows))
    yield "Hosts lent in their last window", hosts_lent, f"{lost_windows:,} lost it to a fault"


def _share(seconds: int, of: int) -> str:
    return f"{seconds / of:.0%}" if of else "-"
