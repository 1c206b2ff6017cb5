"""Lay out the findings of `doctor` and `status`: remarks with a label, and with their remedy below."""

import textwrap
from collections.abc import Iterable, Iterator
from typing import Any, Final

lazy from rich.text import Text

from fivespot.cli.shared.printing.remarks import remark_as_json
from fivespot.core.public.remarks import Level, Remark
from fivespot.core.texts.phrases import one_line

UNKNOWN_MARK: Final = ("?   ", "dim")
_MARKS: Final = {
    Level.ERROR: ("FAIL", "bold red"),
    Level.WARNING: ("warn", "yellow"),
    Level.NOTE: ("note", "dim"),
    Level.INFO: ("ok  ", ""),
}
"""The label of each level, and its style on a terminal."""
_LEVEL_WORDS: Final = {Level.ERROR: "failed", Level.WARNING: "warning", Level.NOTE: "ok", Level.INFO: "ok"}
"""The `level` of a finding, as docs/commands.md names it."""
_INDENT: Final = " " * 8


def finding_lines(
    findings: Iterable[Remark], width: int = 0, mark: tuple[str, str] | None = None
) -> Iterator[Text]:
    """Yield each finding, wrapped at `width` unless that is 0. `mark` replaces the label of its level."""
    for each in findings:
        line = one_line(": ".join(filter(None, (each.subject, each.text))))
        if width:
            columns = max(width - len(_INDENT), 1)
            rows = textwrap.wrap(line, columns, break_long_words=False, break_on_hyphens=False)
            line = f"\n{_INDENT}".join(rows)
        yield Text.assemble("  ", mark or _MARKS[each.level], "  ", line)
        if each.remedy:  # It stays on one line, so that its command can be copied.
            yield Text(f"{_INDENT}fix: {one_line(each.remedy)}", "cyan")


def finding_as_json(finding: Remark) -> dict[str, Any]:
    """Return a finding as a JSON value."""
    fields = remark_as_json(finding, text="message", remedy="fix") | {"level": _LEVEL_WORDS[finding.level]}
    return {key: fields[key] for key in ("level", "code", "subject", "message", "fix", "machines")}
