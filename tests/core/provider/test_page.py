"""The example kind of CONTRIBUTING.md works as the page says."""

import re
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any, Final

import attrs
import pytest

from fivespot.core.api import kinds, reasons
from fivespot.core.api.codec import decode_valid
from fivespot.core.api.providers import ProviderStatus
from fivespot.core.api.schema import Bounds, prop
from fivespot.core.errors import InvalidSpec
from fivespot.core.provider.answer import Inputs, LogicAnswer, StandaloneLogic
from fivespot.core.provider.kinds import ProviderKind
from fivespot.core.provider.publish import compute_publication
from tests.core.provider.neighbours import Neighbours

DAY = timedelta(days=1)
PAGE = Path(__file__).parents[3] / "CONTRIBUTING.md"
# The imports of the modules to which the page adds its examples.
_IMPORTED: Final = {
    "LogicAnswer": LogicAnswer,
    "Any": Any,
    "Bounds": Bounds,
    "Final": Final,
    "Inputs": Inputs,
    "Mapping": Mapping,
    "ProviderKind": ProviderKind,
    "UTC": UTC,
    "StandaloneLogic": StandaloneLogic,
    "_provider_kind": kinds._provider_kind,
    "attrs": attrs,
    "datetime": datetime,
    "prop": prop,
    "decode_valid": decode_valid,
    "reasons": reasons,
    "timedelta": timedelta,
}


def kind_of_the_page() -> ProviderKind:
    """Return the kind that the examples define."""
    code = "\n".join(re.findall(r"```python\n(.*?)```", PAGE.read_text(), re.DOTALL))
    body, _, last = code.rstrip().rpartition("\n")
    scope = dict(_IMPORTED)
    exec(compile(body, str(PAGE), "exec"), scope)
    made = eval(last, scope)
    assert isinstance(made, ProviderKind)
    return made


def test_example_kind_of_the_page_answers_with_its_end() -> None:
    logic = kind_of_the_page().read({"days": 3})
    first = datetime(1970, 1, 1, tzinfo=UTC) + 6000 * DAY
    made = compute_publication(logic, Neighbours(), 1, ProviderStatus(), first + DAY / 2)
    assert (made.status.active, made.wake_at) == (True, first + DAY)
    after = compute_publication(logic, Neighbours(), 1, made.status, first + DAY)
    assert (after.status.active, after.status.next_transition_time) == (False, first + 3 * DAY)
    assert [event.reason for event in after.events] == ["WindowClosed"]


def test_example_model_refuses_what_the_page_says() -> None:
    with pytest.raises(InvalidSpec, match="write 2 to 366") as refused:
        kind_of_the_page().read({"days": 1})
    assert refused.value.field == "days"
