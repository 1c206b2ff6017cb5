"""The page of `-o html` as a value that a notebook displays."""

from html import escape
from typing import Final

import attrs

from fivespot.cli.shared.views.page import page_of
from fivespot.cli.shared.views.rules.overview import of_run
from fivespot.core.library.simulation.results import Run
from fivespot.core.public.arguments import require_type

_HEIGHT_ABOVE_ROWS: Final = 640
_ROW_HEIGHT: Final = 52
"""Heights in pixels. A frame does not grow with its content."""
_MOST_ROWS: Final = 8


@attrs.frozen(kw_only=True)
class Page:
    """An HTML page of a simulation, which a notebook displays in a frame.

    `html` is the whole file, and `height` is the height of the frame in pixels.
    """

    html: str = attrs.field(repr=lambda text: f"<{len(text):,} characters>")
    height: int

    def _repr_html_(self) -> str:
        """Return the page inside an iframe. Jupyter calls this method to display the value."""
        # The frame keeps the page's style, ids and keys away from the notebook. Without `allow-same-origin`,
        # its script cannot reach the notebook or its server.
        return (
            f'<iframe title="5-Spot: fleet simulation" sandbox="allow-scripts" srcdoc="{escape(self.html)}" '
            f'style="width: 100%; height: {self.height}px; border: 0"></iframe>'
        )


def page_of_run(run: Run, timezone: str | None) -> Page:
    """Return the HTML page of a simulation. It shows only the machines that are in `run.machines`."""
    require_type("run", run, Run, "a Run, as `simulate` returns it")
    require_type("timezone", timezone, str | None, "the name of a time zone, such as Europe/London")
    shown_keys = {machine.key for machine in run.machines}
    fleet = attrs.evolve(run.fleet, machines=tuple(it for it in run.fleet.machines if it.key in shown_keys))
    overview = of_run(fleet, run, run.remarks)
    rows = min(len(overview.groups) + len(overview.warnings), _MOST_ROWS)
    return Page(html=page_of(overview, timezone), height=_HEIGHT_ABOVE_ROWS + _ROW_HEIGHT * rows)
