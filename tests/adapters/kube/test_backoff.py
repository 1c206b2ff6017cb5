"""Delays, and the errors after which a read is repeated."""

from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from fivespot.adapters.kube.client.backoff import (
    REQUEST_BACKOFF,
    STREAM_BACKOFF,
    WORK_BACKOFF,
    Backoff,
    seconds_before_retry,
)
from fivespot.adapters.kube.client.errors import (
    ApiError,
    ApiRequest,
    Forbidden,
    Gone,
    NotFound,
    Throttled,
    Unavailable,
)

GET = ApiRequest("get", "pods", "ns", "p")


@pytest.mark.quick(0)
@given(st.integers(0, 10**9), st.integers(), st.sampled_from([REQUEST_BACKOFF, STREAM_BACKOFF, WORK_BACKOFF]))
def test_delay_is_positive_and_bounded(failures: int, seed: int, backoff: Backoff) -> None:
    assert backoff.first / 2 <= backoff.delay(failures, Random(seed)) <= backoff.most


def test_stream_delay_doubles_from_0_8_to_30_seconds() -> None:
    steps = [max(STREAM_BACKOFF.delay(n, Random(seed)) for seed in range(200)) for n in range(1, 9)]
    assert steps == pytest.approx([0.8, 1.6, 3.2, 6.4, 12.8, 25.6, 30.0, 30.0], rel=0.02)


@pytest.mark.parametrize("kind", [Throttled, Unavailable])
def test_request_is_repeated_for_ten_seconds_at_most(kind: type[ApiError]) -> None:
    error = kind(GET)
    assert seconds_before_retry(error, 1, 0.0, Random(0)) is not None
    assert seconds_before_retry(error, 4, 0.0, Random(0)) is None
    assert seconds_before_retry(error, 1, 9.95, Random(0)) is None


@pytest.mark.parametrize("kind", [Forbidden, NotFound, Gone, ApiError])
def test_final_answer_is_not_repeated(kind: type[ApiError]) -> None:
    assert seconds_before_retry(kind(GET), 1, 0.0, Random(0)) is None


def test_retry_after_is_honoured_unless_it_is_too_long() -> None:
    delay = seconds_before_retry(Throttled(GET, retry_after=3.0), 1, 0.0, Random(0))
    assert delay is not None
    assert 3.0 < delay < 3.5
    assert seconds_before_retry(Throttled(GET, retry_after=30.0), 1, 0.0, Random(0)) is None
