"""Lay out the tables of both commands."""

from collections.abc import Iterable, Sequence

from fivespot.core.texts.phrases import one_line


def aligned_lines(rows: Iterable[Sequence[str]], *, indent: str = "") -> Iterable[str]:
    """Yield the rows as lines with aligned columns. The last column is not padded."""
    # A line end in a cell would look like another row.
    table = [[cell if cell.isprintable() else one_line(cell) for cell in row] for row in rows]
    widths = [max(map(len, column)) for column in zip(*table, strict=True)]
    for row in table:
        cells = [cell.ljust(width) for cell, width in zip(row[:-1], widths, strict=False)]
        yield f"{indent}{'  '.join([*cells, row[-1]])}".rstrip()
