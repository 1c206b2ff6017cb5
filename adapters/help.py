"""The help of both commands. Click ends a line at any hyphen, also in `--dry-run`; this module does not."""

from collections.abc import Iterable
from typing import Final

import click

_NON_BREAKING_HYPHEN: Final = "\u2011"


class _WholeWords(click.HelpFormatter):
    """Hides each hyphen from click's wrapping, which has no option for this."""

    def write(self, string: str) -> None:
        """Write text that click has wrapped, with plain hyphens in place of the non-breaking ones."""
        super().write(string.replace(_NON_BREAKING_HYPHEN, "-"))

    def write_usage(self, prog: str, args: str = "", prefix: str | None = None) -> None:
        """Write the usage line with non-breaking hyphens, so that click does not split `--dry-run`."""
        super().write_usage(prog, args.replace("-", _NON_BREAKING_HYPHEN), prefix)

    def write_text(self, text: str) -> None:
        """Write a paragraph with non-breaking hyphens, so that click does not split `--dry-run`."""
        super().write_text(text.replace("-", _NON_BREAKING_HYPHEN))

    def write_dl(self, rows: Iterable[tuple[str, str]], col_max: int = 30, col_spacing: int = 2) -> None:
        """Write a list of options or commands with non-breaking hyphens, so that click splits no word."""
        super().write_dl(
            [(term, text.replace("-", _NON_BREAKING_HYPHEN)) for term, text in rows], col_max, col_spacing
        )


def keep_words_whole() -> None:
    """Make the help of every command in this process keep words such as `--dry-run` on one line."""
    click.Context.formatter_class = _WholeWords
