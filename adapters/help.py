"""The help of both commands: lines that do not break inside `--dry-run`, and hints for unknown commands."""

from collections.abc import Iterable, Mapping
from typing import Any, Final

import click

_NON_BREAKING_HYPHEN: Final = "\u2011"


class _WholeWords(click.HelpFormatter):
    """Hides each hyphen from click's wrapping, which has no option for this."""

    def write(self, string: str) -> None:
        super().write(string.replace(_NON_BREAKING_HYPHEN, "-"))

    def write_usage(self, prog: str, args: str = "", prefix: str | None = None) -> None:
        super().write_usage(prog, args.replace("-", _NON_BREAKING_HYPHEN), prefix)

    def write_text(self, text: str) -> None:
        super().write_text(text.replace("-", _NON_BREAKING_HYPHEN))

    def write_dl(self, rows: Iterable[tuple[str, str]], col_max: int = 30, col_spacing: int = 2) -> None:
        super().write_dl(
            [(term, text.replace("-", _NON_BREAKING_HYPHEN)) for term, text in rows], col_max, col_spacing
        )


def keep_words_whole() -> None:
    """Make the help of every command in this process keep words such as `--dry-run` on one line."""
    click.Context.formatter_class = _WholeWords


class HintingGroup(click.Group):
    """A click group that refuses an unknown command with the next step.

    Each key of `guesses` lists commands that do not exist, such as "get list ls". Its value is their hint.
    """

    def __init__(self, *args: Any, guesses: Mapping[str, str], **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.hints = {word: hint for words, hint in guesses.items() for word in words.split()}

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Find the command as click does. Click's own suggestions know only the imported commands."""
        names = self.list_commands(ctx)
        if (
            args[0] not in names
            and not ctx.resilient_parsing
            and (hint := self._hint(args[0].lower(), names))
        ):
            ctx.fail(f"No such command {args[0]!r}. {hint}")
        return super().resolve_command(ctx, args)

    def _hint(self, typed: str, names: list[str]) -> str:
        import difflib  # noqa: PLC0415 - only after a typo

        if not typed or typed.startswith("-"):
            return ""
        if typed in self.hints:
            return self.hints[typed]
        similar = [name for name in names if name.startswith(typed)]
        # Only a near guess counts: `instal` must not lead to `uninstall`, nor `stop` to `setup`.
        guesses = [word for word in self.hints if word.startswith(typed) or typed.startswith(word)]
        nearest = guesses or difflib.get_close_matches(typed, [*names, *self.hints], n=1, cutoff=0.8)
        if not similar and nearest and nearest[0] in self.hints:
            return f"If you mean {nearest[0]!r}: {self.hints[nearest[0]]}"
        similar = similar or difflib.get_close_matches(typed, names, n=1)
        return f"Did you mean {' or '.join(map(repr, similar))}?" if similar else ""
