"""The words for yes and no in a cell, in `caseless` form. A mark such as `x` counts as a yes."""

from typing import Final

YES: Final = frozenset(
    "yes y x ✓ ✔ ○ true ja j wahr oui vrai sí si sì sim s tak ano igen kyllä evet да 是 はい".split()  # noqa: SIM905
)
NO: Final = frozenset(
    "no n ✗ × false nein falsch non faux não nao nie nee nej nei ne nem ei hayır нет 否 いいえ".split()  # noqa: SIM905, RUF001
)
ANSWERS: Final = YES | NO
