"""Sort the remarks of `5spot init` into three groups: what it read, what needs attention, what to do next."""

from collections.abc import Iterable

from fivespot.core.public.remarks import Level, Remark, by_severity, info


def step(code: str, remedy: str) -> Remark:
    """Return what to do next: an info without a text. Further lines of `remedy` are commands."""
    return info(code, "", "", remedy)


def report(remarks: Iterable[Remark], first_heading: str) -> dict[str, list[Remark]]:
    """Return each remark once, by the heading of its group."""
    ordered = by_severity(remarks)
    return {
        first_heading: [it for it in ordered if it.level is Level.INFO and it.text],
        "What needs attention:": [it for it in ordered if it.level is not Level.INFO],
        "What to do next:": [it for it in ordered if it.level is Level.INFO and not it.text],
    }
