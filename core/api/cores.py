"""A number of processor cores, as Kubernetes writes it: `500m`, `2` or `1.5`."""

import re
from typing import Final

PATTERN: Final = "^([1-9][0-9]{0,5}m|[1-9][0-9]{0,2}([.][0-9]{1,3})?|0[.]0{0,2}[1-9][0-9]{0,2})$"
REMEDY: Final = 'write a number of cores above 0, such as 500m or "1.5"'


def cores_in(text: str) -> float | None:
    """Return the number of cores that a text such as `500m` means; None if the text is malformed."""
    if not re.fullmatch(PATTERN, text):
        return None
    return int(text[:-1]) / 1000 if text.endswith("m") else float(text)
