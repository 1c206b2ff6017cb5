"""Programs that were written against a release find everything that they use."""

import subprocess
import sys

from tests.cli.running import ROOT
from tests.releases.surface import RELEASED, lost


def test_released_surface_is_kept() -> None:
    # In a new process: click keeps a command's help option from its first context, which any test may make.
    code = "from tests.releases.surface import surface; print(*surface(), sep='\\n')"
    today = subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, text=True).splitlines()
    missing = "\n".join(lost(RELEASED.read_text().splitlines(), today))
    assert not missing, f"a release has these; keep them, if need be as deprecated forms:\n{missing}"


def test_removal_and_new_requirement_are_losses() -> None:
    released = ["py f", "py g", "py f needs only: a", "py h needs only: a b"]
    today = {"py f", "py new", "py f needs only: a b", "py h needs only: a"}
    assert list(lost(released, today)) == ["py g", "py f needs only: a"]
