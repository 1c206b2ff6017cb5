"""The seeds of a test: its usual ones, or the range in FIVESPOT_SEEDS."""

import os
from collections.abc import Iterable


def chosen_seeds(usual: Iterable[int], *, one_in: int = 1) -> list[int]:
    first, _, last = os.environ.get("FIVESPOT_SEEDS", "").partition("-")
    if not first:
        return list(usual)
    return list(range(int(first), int(first) + (int(last or first) - int(first)) // one_in + 1))
