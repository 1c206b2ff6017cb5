"""What the plain words of YAML mean to kubectl."""

import math
import re
from collections.abc import Callable
from functools import lru_cache
from typing import Any, ClassVar, Final

import yaml

MERGE: Final = sentinel("MERGE")
"""The value of the plain word `<<`."""
_TAG: Final = "tag:yaml.org,2002:"
_WORDS: Final = {
    **dict.fromkeys(("y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"), True),
    **dict.fromkeys(("n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"), False),
    **dict.fromkeys(("", "~", "null", "Null", "NULL"), None),
}
# At most 64 bits. kubectl reads longer hexadecimal numbers as text and longer decimal ones as floats.
_INTEGER: Final = "[-+]?(0[xX][0-9a-fA-F_]{1,16}|0[bB][01_]{1,64}|0[oO]?[0-7_]{1,21}|0|[1-9][0-9_]{0,18})"
# `.inf` and `.nan` count as floats in order to be refused: JSON has neither.
_FLOAT: Final = (
    r"[-+]?(\.[0-9]+|[0-9][0-9_]*(\.[0-9_]*)?)([eE][-+]?[0-9]+)?|[-+]?\.(inf|Inf|INF)|\.(nan|NaN|NAN)"
)


def read_float(text: str) -> int | float | str:
    """Return a YAML float as the API server gets it: `1.0` as 1. If no float can hold it, return the text."""
    number = float(text.replace("_", ""))
    if not math.isfinite(number):
        return text
    return int(number) if number.is_integer() and abs(number) < 2**63 else number


_SCALARS: Final[dict[str, Callable[[str], Any]]] = {
    f"{_TAG}bool": _WORDS.__getitem__,
    f"{_TAG}null": _WORDS.__getitem__,
    f"{_TAG}int": lambda text: int(re.sub("^([-+]?)0(?=[0-7])", r"\g<1>0o", text.replace("_", "")), 0),
    f"{_TAG}float": read_float,
    f"{_TAG}merge": lambda _: MERGE,
}
"""How scalars with these tags become values. All others are text."""


class Loader(yaml.CSafeLoader if yaml.__with_libyaml__ else yaml.SafeLoader):  # type: ignore[misc]
    """PyYAML's parser with the words of kubectl: PyYAML reads `9:30` as 570, and `y` as text."""

    yaml_implicit_resolvers: ClassVar[dict[str, Any]] = {}


for _name, _pattern, _first in (
    ("bool", "|".join(_WORDS), ["", *"~yYnNtTfFoO"]),
    ("int", _INTEGER, "-+0123456789"),
    ("float", _FLOAT, "-+.0123456789"),
    ("merge", "<<", "<"),
):
    Loader.add_implicit_resolver(f"{_TAG}{_name}", re.compile(rf"(?:{_pattern})\Z"), list(_first))


@lru_cache(maxsize=4096)  # The cache also saves memory: equal keys become one string object.
def scalar(text: str, tag: str | None, plain: bool) -> Any:  # noqa: FBT001 - keywords slow the cache down
    """Return the value of a scalar. `plain` says that it has neither quotes nor a tag.

    Raises:
        ValueError: the text does not fit its type. The message is the remedy.
    """
    if plain:
        resolvers = Loader.yaml_implicit_resolvers.get(text[:1], ())
        tag = next((name for name, pattern in resolvers if pattern.match(text)), None)
    if tag is None or tag not in _SCALARS:
        return text
    try:
        return _SCALARS[tag](text)
    except (ValueError, KeyError) as error:
        raise ValueError(f"this is not a valid {tag.removeprefix(_TAG)}; quote it if it is text") from error
