"""A provider's text reaches conditions and Events without control characters."""

import json

import attrs
import pytest

from fivespot.core.api.codec import encode
from fivespot.core.decision.want.overdue_members import MEMBER_OVERDUE
from fivespot.core.provider.composite import read_composite
from fivespot.core.provider.publish import compute_publication, stored_status
from fivespot.core.times.instant import format_instant
from tests.core.provider.neighbours import Neighbours, spec_ref
from tests.model.observations import GONE, HOUR, NOW, capi, look, provider, standing, up

_TEXT = "\x1b[31mlogin\r\nfailed\x9b2J\u202e"
_NOT_READY = {"type": "Ready", "status": "False"}
_OVERDUE = {"status": "False", "reason": MEMBER_OVERDUE, "lastTransitionTime": format_instant(NOW - HOUR)}
_PROVIDERS = pytest.mark.parametrize(
    "seen",
    [
        provider(conditions=[_NOT_READY | {"message": _TEXT}]),
        provider(conditions=[_NOT_READY | {"reason": _TEXT}]),
        provider(None, conditions=[_NOT_READY | {"message": _TEXT}]),
        provider(conditions=[_OVERDUE | {"type": _TEXT}]),
    ],
)


def _assert_clean(result) -> None:
    texts = json.dumps([encode(result.status), [event.message for event in result.events]])
    assert "login failed" in texts
    assert "\\u" not in texts


@_PROVIDERS
def test_machine_quotes_no_control_character(seen) -> None:
    _assert_clean(look(attrs.evolve(up(), provider=seen)))


@_PROVIDERS
def test_composite_quotes_no_control_character(seen) -> None:
    logic = read_composite({"allOf": [spec_ref("member")]})
    _assert_clean(compute_publication(logic, Neighbours({"member": seen}), 1, stored_status(None), NOW))


def test_provider_id_is_quoted_without_control_characters() -> None:
    made = look(standing(capi_machine=capi(node_name="", provider_id=_TEXT), node=GONE), NOW + HOUR)
    assert "login failed" in made.status.message
    assert made.status.message.isprintable()
