"""Which renames announce a program."""

from fivespot.core.agent.matching.proc_events import Exec, Renamed
from fivespot.core.agent.matching.starts import Starts


def test_only_the_first_renames_after_an_exec_count() -> None:
    starts = Starts()
    assert starts.is_start(Exec(7))
    assert not starts.is_start(Renamed(8, b"a thread"))
    assert [starts.is_start(Renamed(7, b"task")) for _ in range(5)] == [True, True, True, False, False]


def test_old_execs_are_forgotten() -> None:
    starts = Starts()
    for pid in range(5000):
        starts.is_start(Exec(pid))
    assert [starts.is_start(Renamed(pid, b"game")) for pid in (1, 4000)] == [False, True]
