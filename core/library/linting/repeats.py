"""Format the findings of `lint` as text. A finding that many objects share is printed once."""

from collections.abc import Iterator, Sequence

from fivespot.core.errors import short_repr_for_message
from fivespot.core.library.statements import MAX_LISTED_SINGLY, grouped
from fivespot.core.public.remarks import Level, Remark, located
from fivespot.core.texts.phrases import count_with_noun


def as_lines(findings: Sequence[Remark], *, piped: bool) -> Iterator[str]:
    """Yield a line for each finding, but fold repeats into the first finding and a line with their count.

    Folding begins above `MAX_LISTED_SINGLY` equal findings. If the output is `piped`, only notes are folded,
    because editors and scripts need a line for each error and warning.
    """
    groups = grouped(findings, _repeat_key)
    for finding in findings:
        same = groups[_repeat_key(finding)]
        if len(same) <= MAX_LISTED_SINGLY or (piped and finding.level is not Level.NOTE):
            yield str(finding)
        elif finding is same[0]:
            yield str(finding)
            yield f"  {_repeats_line(finding, same[1:])}"


def _repeat_key(finding: Remark) -> tuple[Level, str, str, str]:
    return finding.level, finding.field, finding.text, finding.remedy


def _repeats_line(first: Remark, others: Sequence[Remark]) -> str:
    values_differ = any(
        short_repr_for_message(each.value) != short_repr_for_message(first.value) for each in others
    )
    count = f"the same {count_with_noun(len(others), 'more time')}"
    if values_differ:
        count += ", each with its own value"
    examples = ", ".join(
        f"{it.subject} ({located(it.file, it.line)})" for it in others[: MAX_LISTED_SINGLY - 1]
    )
    return f"{count}, such as {examples}; -o json lists all"
