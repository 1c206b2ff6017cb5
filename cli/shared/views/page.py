"""`-o html`: one file with the timeline of a fleet. It loads nothing, and runs only its own script."""

import base64
import hashlib
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from importlib.resources import files

import jinja2

from fivespot.cli.shared.printing.words import format_day_and_time
from fivespot.cli.shared.views.page_data import NAMES_OF_STYLES, UNANSWERED, PageData, style_of
from fivespot.cli.shared.views.rules.activity import Activity
from fivespot.cli.shared.views.rules.overview import Overview
from fivespot.cli.shared.views.rules.timelines import machine_hours, main_zone
from fivespot.core.public.remarks import Level, Remark, by_severity
from fivespot.core.texts.phrases import count_with_noun, one_line
from fivespot.core.times.zones import zone


def page_of(
    overview: Overview, display_tz: str | None, scope: str = "", logged: Sequence[Remark] = ()
) -> str:
    """Return the overview as an HTML page, with times in `display_tz` or else the zone of most machines.

    `scope` says which part of a cluster the page shows, such as `namespace floor-2`. `logged` are the
    remarks that the command prints on standard error.
    """
    timezone = display_tz or main_zone(overview.groups)
    data = PageData(overview, timezone)
    capacity = overview.capacity()
    peak_at, peak = max(capacity, key=lambda step: step[1])
    start, end = (format_day_and_time(at, timezone, year=True) for at in (overview.start, overview.end))
    return template_named("page.html").render(
        style=template_file("page.css"),
        script=template_file("page.js"),
        title="Fleet status and forecast" if overview.live else "Fleet simulation",
        range=f"{start} to {end}",
        overview=overview,
        notes=[each for each in by_severity([*logged, *overview.notes]) if each.level >= Level.NOTE],
        scope=scope,
        start=start,
        timezone=timezone,
        totals=_totals(overview, timezone, peak_at, peak),
        legend=_legend(overview),
        peak=peak,
        # An SVG path in steps: x is the time, and y the number of lent machines, negated to point up.
        capacity=f"M{data.seconds(overview.start)} 0"
        + "".join(f"H{data.seconds(at)}V{-count}" for at, count in capacity),
        data=data.as_json(),
    )


def _totals(
    overview: Overview, timezone: str, peak_at: datetime, peak: int
) -> Iterator[tuple[str, str, str]]:
    """Yield the name, the figure and a caption of each headline total."""
    machines = len(overview.fleet.machines)
    hours = machine_hours(overview.groups)
    average = hours / ((overview.end - overview.start) / timedelta(hours=1))
    share = average / (machines or 1)
    yield "Machine-hours", f"{hours:,.0f}", f"as much as {average:,.1f} full-time machines"
    schedules = count_with_noun(len({group.provider for group in overview.groups}), "schedule")
    yield "Machines", f"{machines:,}", f"on {schedules}, lent {share:.0%} of the time"
    others = (
        f"{count:,} {each.value}"
        for each in Activity
        if (count := overview.totals.get(each)) and each is not Activity.LENT
    )
    lent = overview.totals.get(Activity.LENT, 0)
    at = f"{overview.start.astimezone(zone(timezone)):%H:%M}" if overview.live else "the start"
    yield f"Lent at {at}", f"{lent:,}", ", ".join(others) or ("all machines" if lent else "")
    yield (
        "Most lent at once",
        f"{peak:,}",
        f"first on {format_day_and_time(peak_at, timezone)}" if peak else "",
    )


def _legend(overview: Overview) -> list[tuple[str, str]]:
    """Return the CSS class and the name of each entry of the page's legend: only those that its bars use."""
    activities = {period.activity for group in overview.groups for period in group.periods}
    used = {*map(style_of, activities), *(UNANSWERED for group in overview.groups if group.unanswered)}
    return [(style, name) for style, name in NAMES_OF_STYLES.items() if style in used]


def template_named(name: str) -> jinja2.Template:
    """Return a template of the folder `templates`. It escapes each value."""
    environment = jinja2.Environment(
        loader=jinja2.FunctionLoader(template_file),
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    environment.filters.update(csp_hash=_csp_hash, one_line=one_line)
    environment.policies["json.dumps_kwargs"] = {"separators": (",", ":")}
    return environment.get_template(name)


def template_file(name: str) -> str:
    """Return the text of a file in the folder `templates`."""
    return (files("fivespot.cli.shared.views") / "templates" / name).read_text(encoding="utf-8")


def _csp_hash(text: str) -> str:
    """Return the hash by which a Content-Security-Policy allows exactly this inline script or style."""
    return f"sha256-{base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()}"
