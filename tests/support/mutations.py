"""Damage valid inputs at random, for the property tests of readers."""

import copy
from random import Random
from typing import Any

_ODD: tuple[Any, ...] = (
    *(
        None,
        True,
        False,
        0,
        -1,
        1.5,
        2**70,
        "",
        "x",
        "a/b/c/d",
        "\x1b[2J",
        "é" * 300,
        "0s",
        "999999w",
        "-1h",
        "24:00",
    ),
    *(
        "0001-01-01T00:00:00Z",
        "9999-12-31T23:59:59Z",
        [],
        [None],
        [[]],
        [{}],
        ["x"],
        {},
        {"": None},
        {"x": {}},
    ),
)


def _places(value: Any) -> list[tuple[Any, Any]]:
    keys = value if isinstance(value, dict) else range(len(value) if isinstance(value, list) else 0)
    return [place for key in keys for place in [(value, key), *_places(value[key])]]


def mutated(value: Any, random: Random) -> Any:
    """Return a copy of a JSON value in which a few parts are missing, odd, or taken from elsewhere in it."""
    value = copy.deepcopy(value)
    for _ in range(random.choice((1, 1, 2, 3))):
        if places := _places(value):
            (parent, key), (other, other_key) = random.choices(places, k=2)
            if random.random() < 0.2:
                del parent[key]
            else:
                parent[key] = copy.deepcopy(random.choice((random.choice(_ODD), other[other_key])))
    return value


def damaged(data: bytes, random: Random) -> bytes:
    """Return the bytes with a few ranges replaced."""
    signs = (b"", b"&a ", b"*a ", b"<<: ", b"!!int ", b"\n---\n", b"[", b"{", b"'", b"? ", b"\xff" * 11)
    for _ in range(random.randint(1, 3)):
        at = random.randint(0, len(data))
        new = random.choice((random.choice(signs), random.randbytes(1)))
        data = data[:at] + new + data[at + random.choice((0, 1, 1, 8, len(data))) :]
    return data
