"""A stand-in for RHEL's Python in FIPS mode."""

from contextlib import contextmanager

import pytest


@contextmanager
def without_blake2(error=ValueError):
    def refuse(*_, **__):
        raise error

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("hashlib.blake2b", refuse)
        yield
