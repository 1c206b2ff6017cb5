"""How much a test tries, and its seeds. `make test` uses the quick sizes, and `.ci/run` the full ones.

Both are the same in every run. FIVESPOT_SEED=7 chooses other examples and other seeds.
"""

import os

from hypothesis import HealthCheck, settings
from hypothesis.internal.conjecture import providers

from tests.support.environment import SEED

FULL, LONG = {"quick": (False, False), "full": (True, False), "long": (True, True)}[
    os.environ.get("FIVESPOT_SIZE") or "quick"
]
"""LONG is for `make test-release`: the tests with the marker `long`, at a length that CI has no time for."""


def sized[T](quick: T, full: T) -> T:
    """Return the value for the size of this run."""
    return full if FULL else quick


def seeds(quick: int, full: int) -> range:
    """Return this many seeds for `random.Random`. The quick ones are the first of the full ones."""
    return range(SEED * full, SEED * full + sized(quick, full))


def examples(full: int, *, quick: int = 15) -> settings:
    """Return the settings for a property test that needs other numbers of examples than 15 and 100."""
    return settings(max_examples=sized(quick, full))


# A busy machine makes an example slow. No test measures the time of an example.
settings.register_profile(
    "quick",
    max_examples=15,
    derandomize=not SEED,
    database=None,
    deadline=None,
    suppress_health_check=[HealthCheck.too_slow],
)
settings.register_profile("full", settings.get_profile("quick"), max_examples=100)
settings.load_profile(sized("quick", "full"))

if not SEED:
    # Hypothesis also draws constants from our imported modules, and has no setting against it. Then the
    # examples of a test would depend on the tests before it, and on edits of unrelated files.
    assert hasattr(providers, "is_local_module_file")
    providers.is_local_module_file = lambda _: False
