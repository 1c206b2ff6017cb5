"""The words for yes and no in a cell, in `caseless` form. A mark such as `x` counts as a yes."""

from typing import Final

YES: Final = frozenset(
    "yes y x ✓ ✔ ○ true ja j wahr oui vrai sí si sì sim s tak ano igen kyllä evet да 是 はい".split()  # noqa: SIM905
)
NO: Final = frozenset(
    "no n ✗ × false nein falsch non faux não nao nie nee nej nei ne nem ei hayır нет 否 いいえ".split()  # noqa: SIM905, RUF001
)
ANSWERS: Final = YES | NO


def are_same_answer(one: str, other: str) -> bool:
    """Whether both words say yes, or both no. Two single letters may be the blocks X and Y instead."""
    return max(len(one), len(other)) > 1 and any({one, other} <= words for words in (YES, NO))
