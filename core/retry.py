"""How long to wait before a retry."""


def doubling_delay(failures: int, first: float, most: float) -> float:
    """Return the seconds to wait after `failures` in a row: `first` after one, and at most `most`."""
    # 2 ** 64 times any first step is beyond every bound; larger powers overflow a float.
    return min(most, first * 2.0 ** min(max(failures - 1, 0), 64))
