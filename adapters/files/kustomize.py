"""Build a kustomization with the program `kustomize`, or with the one in kubectl."""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Final

from fivespot.core.errors import InvalidSpec
from fivespot.core.texts.phrases import one_line

KUSTOMIZATIONS: Final = ("kustomization.yaml", "kustomization.yml", "Kustomization")
_COMMANDS: Final = (("kustomize", "build"), ("kubectl", "kustomize"))
_MAX_MESSAGE_LENGTH: Final = 2000
"""Characters of kustomize's error that are shown."""


def kustomized_folder(path: str) -> Path | None:
    """Return the folder to build, if `path` is a kustomization or the folder of one."""
    given = Path(path)
    folder = given.parent if given.name in KUSTOMIZATIONS else given
    return folder if any(os.path.isfile(folder / name) for name in KUSTOMIZATIONS) else None


def build(folder: Path, limit: int) -> bytes:
    """Return the first `limit` bytes of the manifests that kustomize builds from a folder.

    Raises:
        InvalidSpec: neither kustomize nor kubectl is installed, or the build fails.
        OSError: the program cannot be started.
    """
    command = next((command for command in _COMMANDS if shutil.which(command[0])), None)
    if command is None:
        raise InvalidSpec("", None, "neither kustomize nor kubectl is on the PATH; install one of them")
    with tempfile.TemporaryFile() as output:
        # Pass an absolute path: kustomize could mistake a relative path for an option or a URL.
        process = subprocess.run(  # noqa: S603 - a fixed program, without a shell
            [*command, folder.absolute()],
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.PIPE,
            check=False,
        )
        if process.returncode:
            lines = process.stderr.decode(errors="replace").splitlines()
            message = one_line(
                " ".join(line for line in lines if not line.startswith("# Warning")), _MAX_MESSAGE_LENGTH
            )
            cause = message or f"exit status {process.returncode}"
            raise InvalidSpec("", None, f"`{' '.join(command)}` failed: {cause}")
        output.seek(0)
        return output.read(limit)
