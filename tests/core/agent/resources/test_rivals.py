"""When earlyoom and sched_ext get a warning."""

import re

from fivespot.core.agent.resources.rivals import earlyoom_warnings, scheduler_warnings


def warning(options: str, gib: int, swap: int = 0) -> str:
    meminfo = f"MemTotal: {gib * 2**20} kB\nSwapTotal: {swap * 2**20} kB\n"
    return "".join(earlyoom_warnings(options.split(), meminfo))


def test_earlyoom_is_named_only_above_the_reserve(subtests) -> None:
    for options, gib, swap, mib in [
        ("-r 3600", 128, 0, 13_107),
        ("", 41, 0, 4198),
        ("", 40, 0, None),
        ("", 16, 0, None),
        ("-m 10", 16, 0, None),
        ("-m 20", 16, 0, 3276),
        ("-nm20,5", 16, 0, 3276),
        ("-m 5,20", 16, 0, 3276),
        ("-m 2.5", 128, 0, None),
        ("-m 20 -m 5", 16, 0, None),
        ("-M 4194304", 16, 0, 4096),
        ("-M 4194304 -m 5", 16, 0, None),
        ("-m 20 -M 409600", 16, 0, None),
        ("", 128, 8, 13_107),
        ("", 128, 32, None),
        ("-s 100", 128, 32, 13_107),
        ("-S 33554432", 128, 32, 13_107),
        ("--dryrun", 128, 0, None),
        ("--avoid ^(sshd|X)$ --sort-by-rss -m", 128, 0, 13_107),
        ("-m many", 128, 0, 13_107),
        ("-M 4194304", 0, 0, None),
    ]:
        with subtests.test(options=options, gib=gib, swap=swap):
            found = re.findall(r"at (\d+) MiB of available", warning(options, gib, swap))
            assert found == ([str(mib)] if mib else [])


def test_remedy_ends_the_warning_of_earlyoom(subtests) -> None:
    assert "`-M 2097152`" in warning("", 128)
    for options in ("-m 50", "-M 9000000", "-m 50,40 -M 9000000 -s 100"):
        for gib in (1, 16, 512):
            with subtests.test(options=options, gib=gib):
                (remedy,) = re.findall(r"add `(.*?)`", warning(options, gib))
                assert warning(f"{options} {remedy}", gib) == ""


def test_only_an_enabled_scheduler_is_named() -> None:
    assert "scheduler lavd_1.0.6 may ignore" in "".join(scheduler_warnings("enabled\n", "lavd_1.0.6\n"))
    assert "scheduler of this host" in "".join(scheduler_warnings("enabled\n", ""))
    assert [text for state in ("disabled\n", "") for text in scheduler_warnings(state, "lavd")] == []
