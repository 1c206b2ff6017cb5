"""The known prefix that the author of an unknown one, such as `ignore:`, certainly means.

A loose likeness is not enough: `exe:` resembles `except:`, `case:` resembles `nocase:`, and each means the
opposite. So a misspelling may differ only by one letter, or by a swap of two neighbouring letters.
"""

import re
from typing import Final

from fivespot.core.agent.config.patterns import ARGV_PREFIX, EXACT, EXCEPT, NOCASE

_SYNONYMS: Final = {
    EXCEPT: "!|not?|never|ignored?|excl(ude[ds]?|uding)?|exceptions?|exempt|skip|spare|omit|unless|without",
    EXACT: "exactly",
    NOCASE: "(i|ignore|any)case|(case)?insensitive|caseless",
    ARGV_PREFIX: "arguments?|(cmd|command)line",
}


def meant_prefix(prefix: str) -> str | None:
    """Return the one known prefix that this is a synonym or a close misspelling of; else None."""
    word = re.sub("[:_-]", "", prefix.lower())
    meant = [
        known
        for known, synonyms in _SYNONYMS.items()
        if re.fullmatch(synonyms, word) or _differ_by_one_slip(word, known.removesuffix(":"))
    ]
    return meant[0] if len(meant) == 1 else None


def _differ_by_one_slip(one: str, other: str) -> bool:
    while one and other and one[0] == other[0]:
        one, other = one[1:], other[1:]
    is_swap = one[:2] == other[:2][::-1] and one[2:] == other[2:]
    is_replaced = one[1:] == other[1:]
    is_added_or_dropped = one[1:] == other or one == other[1:]
    return is_swap or is_replaced or is_added_or_dropped
