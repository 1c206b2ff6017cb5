"""Read a host's size from the quantities of its Node."""

import functools
import re
from collections.abc import Mapping
from typing import Any, Final

from fivespot.core.api.machine_status import HostSize

_QUANTITY: Final = re.compile(r"\+?([0-9]+(?:\.[0-9]*)?(?:[eE][-+]?[0-9]+)?)(m|k|Ki|[MGTP]i?|)")
_FACTORS: Final = (
    {"m": 0.001, "": 1}
    | {letter: 1000**power for power, letter in enumerate("kMGTP", 1)}
    | {f"{letter}i": 1024**power for power, letter in enumerate("KMGTP", 1)}
)
_LARGEST: Final = 2**50
"""A kubelet can report any quantity, and the API server would refuse a status with a number above 2**63."""
_GPU: Final = re.compile(r".*/gpu(\.shared)?|nvidia\.com/mig-.+|gpu\.intel\.com/(i915|xe)")


def read_size(allocatable: Mapping[str, Any]) -> HostSize | None:
    """Return the size in a Node's `status.allocatable`; None if a quantity is missing or absurd."""
    gpus = [str(count) for name, count in allocatable.items() if _GPU.fullmatch(name)]
    return _shared_size(str(allocatable.get("cpu")), str(allocatable.get("memory")), *gpus)


@functools.lru_cache(maxsize=1024)
def _shared_size(*quantities: str) -> HostSize | None:
    numbers = [
        float(found[1]) * _FACTORS[found[2]] for found in map(_QUANTITY.fullmatch, quantities) if found
    ]
    if len(numbers) < len(quantities) or sum(numbers) > _LARGEST:
        return None
    cores, memory, *gpus = numbers
    return HostSize(millicores=round(cores * 1000), memory_bytes=round(memory), gpus=round(sum(gpus)))
