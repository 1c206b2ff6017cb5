"""Signals to stop, in a process of their own."""

import signal
import subprocess
import sys

import pytest

START = "import os, signal; from fivespot.adapters.node.stop_signals import StopSignals; stop = StopSignals()"


def printed(code: str) -> str:
    return subprocess.check_output([sys.executable, "-c", f"{START}; {code}"], text=True).strip()


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT, signal.SIGHUP])
def test_signal_during_work_is_kept_for_the_next_wait(number: int) -> None:
    send = f"os.kill(os.getpid(), {number:d})"
    code = f"print(stop.wait(0)); {send}; print(len(signal.sigpending()), stop.wait(0))"
    assert printed(code).split() == ["False", "1", "True"]


def test_signal_ends_a_wait() -> None:
    send = "signal.signal(signal.SIGALRM, lambda *_: os.kill(os.getpid(), signal.SIGTERM))"
    assert printed(f"{send}; signal.setitimer(signal.ITIMER_REAL, 0.05); print(stop.wait(3600))") == "True"
