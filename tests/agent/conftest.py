import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.logind_replay import Logind, replayed_logind


@pytest.fixture
def logind(monkeypatch: pytest.MonkeyPatch) -> Iterator[Logind]:
    # The path of a socket has at most 107 bytes.
    with tempfile.TemporaryDirectory() as folder, replayed_logind(Path(folder)) as found:
        monkeypatch.setenv("DBUS_SYSTEM_BUS_ADDRESS", found.address)
        yield found
