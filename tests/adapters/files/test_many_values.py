"""The limit of the values in one object."""

import json

import pytest

from fivespot.adapters.files.unreadable import Unreadable
from fivespot.adapters.files.yaml import MAX_VALUES, read_text


@pytest.mark.quick(0)
@pytest.mark.parametrize("start", ["", "# YAML\n"])
def test_limit_of_values_counts_each_object_of_a_list(start: str) -> None:
    def read(*sizes: int) -> object:
        items = [{"kind": "A", "metadata": {}, "spec": [0] * size} for size in sizes]
        [document] = read_text((start + json.dumps({"kind": "List", "items": items})).encode())
        return document

    assert isinstance(read(MAX_VALUES // 2, MAX_VALUES // 2), tuple)
    refused = read(1, MAX_VALUES)
    assert isinstance(refused, Unreadable)
    assert "500,000 values" in refused.remedy
