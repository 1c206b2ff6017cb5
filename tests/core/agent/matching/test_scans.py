"""The processes that a regular scan reads."""

from fivespot.core.agent.matching.scans import OLD_PROCESSES_PER_SCAN, Scan, next_scan


def test_small_host_is_read_by_each_scan() -> None:
    scan = Scan()
    for _ in range(3):
        scan = next_scan(scan, range(1, 40))
        assert scan.due == set(range(1, 40))


def test_old_processes_take_turns() -> None:
    pids, read = range(1, 20 * OLD_PROCESSES_PER_SCAN - 7), set[int]()
    scan = next_scan(Scan(), pids)
    assert scan.due == set(pids)
    for _ in range(20):
        scan = next_scan(scan, pids)
        assert len(scan.due) == OLD_PROCESSES_PER_SCAN
        read |= scan.due
    assert read == set(pids)


def test_new_process_is_read_twice() -> None:
    scan, seen = next_scan(Scan(), range(1, 2000)), []
    for _ in range(3):
        scan = next_scan(scan, range(1, 2001))
        seen.append(2000 in scan.due)
    assert seen == [True, True, False]
