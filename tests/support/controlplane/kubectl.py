"""Run kubectl without the settings of this machine's user."""

import os
import shlex
import subprocess
from collections.abc import Sequence
from pathlib import Path

from tests.support.controlplane.errors import KubectlFailed

_SECONDS = 400.0


def run_kubectl(
    program: Sequence[str], args: Sequence[str], kubeconfig: Path, home: Path, *, text: str, check: bool
) -> str:
    """Run kubectl with `text` as its input, and return its output. It keeps its caches in `home`.

    Raises:
        KubectlFailed: kubectl failed, and `check` is true.
    """
    done = subprocess.run(
        [*program, *args],
        env={"KUBECONFIG": str(kubeconfig), "HOME": str(home), "PATH": os.environ.get("PATH", "")},
        input=text,
        capture_output=True,
        text=True,
        check=False,
        timeout=_SECONDS,
    )
    if check and done.returncode != 0:
        raise KubectlFailed(shlex.join(["kubectl", *args]), done.stderr)
    return done.stdout
