"""Which lines of `surface.py` a manual shows, and which lost lines a changelog explains.

Each line is a path of names, such as `5spot`, `override`, `--until`.
"""

import re
from collections.abc import Iterable

NEEDS = " needs only: "
_PROPERTY = re.compile(
    rf"{NEEDS}.*| (?:type|default|is|=|scope) .+"
    r"|(?<!keyword)(?<! \d) (?:flag|value|repeatable|counter|gauge|histogram)$"
)
"""The end of a line that describes the last name."""
_CONNECTIVE = re.compile(
    r"^(?:crd \S+|dist \w+|\w+)|\bfivespot\.(?:core\.)?|\S*5spot\.finos\.org/| argument-\d+| position \d+"
    r"| (?:env|choice|keyword|enum|label|name|category|subresource|column|selectable)(?= )"
)
"""The kind of a line, and the words between its names."""
_WORD = re.compile(r"[\w-]+")


def names_of(line: str) -> tuple[str, ...]:
    """Return the path of a line, without its kind and its properties."""
    return tuple(_WORD.findall(_CONNECTIVE.sub(" ", _PROPERTY.sub("", line))))


def _words_in_code(text: str) -> set[str]:
    return set(_WORD.findall(" ".join(re.findall(r"`[^`]*`", text))))


def shown_in(manual: str, lines: Iterable[str]) -> set[str]:
    """Return the lines whose names all occur in the manual, in any case: kubectl prints `Age` as AGE.

    The manual promises the codes of all remarks, without a list.
    """
    words = set(_WORD.findall(manual.lower()))
    return {
        line
        for line in lines
        if line.startswith("code ") or all(name.lower() in words for name in names_of(line))
    }


def lost(released: Iterable[str], today: set[str]) -> list[str]:
    """Return the released lines that no longer hold. Needing less than before is no loss."""
    needed = dict(line.split(NEEDS) for line in today if NEEDS in line)

    def needs_less(line: str) -> bool:
        subject, _, before = line.partition(NEEDS)
        return bool(before) and subject in needed and set(needed[subject].split()) <= {"-", *before.split()}

    return [line for line in released if line not in today and not needs_less(line)]


def without_step(released: Iterable[str], today: set[str], steps: str) -> list[str]:
    """Return the lost lines that no line of `steps` names as code, together with their parents.

    The step for a lost command, class or field also covers all that was below it.
    """
    paths = {names[:length] for names in map(names_of, today) for length in range(1, len(names) + 1)}
    named = [_words_in_code(step) for step in steps.splitlines()]

    def has_step(names: tuple[str, ...]) -> bool:
        starts = (names[:length] for length in range(1, len(names) + 1))
        gone = next((start for start in starts if start not in paths), names)
        return any(words.issuperset(gone[-2:]) for words in named)

    return [line for line in lost(released, today) if not has_step(names_of(line))]
