"""Calls the systemd of a host."""

import functools
import os
import subprocess

from fivespot.core.errors import FivespotError


def systemctl(*arguments: str, may_fail: bool = False, root: str | None = None) -> str:
    """Run systemctl, and return its output.

    Args:
        arguments: of systemctl.
        may_fail: whether to ignore a failure, for example because systemd may not know the unit.
        root: the host's root folder, if this process has another. Then it must have only one thread.

    Raises:
        FivespotError: systemd refuses.
    """
    done = subprocess.run(  # noqa: S603
        ["systemctl", *arguments],  # noqa: S607
        capture_output=True,
        text=True,
        check=False,
        preexec_fn=functools.partial(os.chroot, root) if root else None,
    )
    if done.returncode != 0 and not may_fail:
        raise FivespotError(f"systemctl {' '.join(arguments)} failed: {done.stderr.strip()}")
    return done.stdout
