"""Record a release: `python -m tests.releases.rollback COMMIT CHECKOUT`."""

import os
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

from tests.releases.printed import ORDER
from tests.releases.rollback import CONTROLLERS, FOLDER, names_in

RELEASE, CHECKOUT = sys.argv[1], Path(sys.argv[2]).resolve()
SOURCE = CHECKOUT / "src"
ENVIRONMENT = os.environ | {"PYTHONPATH": str(SOURCE)}


def imported(*modules: str) -> dict[str, Path]:
    """Return the files of the release that these modules load, by their names in an archive."""
    files = "(module.__file__ for name, module in sys.modules.items() if name.split('.')[0] == 'fivespot')"
    command = [sys.executable, "-c", f"import sys, {', '.join(modules)}; print(*{files}, sep='\\n')"]
    listed = subprocess.check_output(command, env=ENVIRONMENT, text=True)
    return {str(file.relative_to(SOURCE)): file for file in map(Path, listed.splitlines())}


def agent_files() -> dict[str, Path]:
    """Return the files that the agent can import, also long after its start."""
    with TemporaryDirectory() as folder:
        command = [sys.executable, "-c", "from fivespot.agent.main import main; main()", "pack", "agent.pyz"]
        subprocess.check_output(command, env=ENVIRONMENT, cwd=folder)
        with ZipFile(Path(folder, "agent.pyz")) as packed:
            files = {name: SOURCE / name for name in packed.namelist() if name.startswith("fivespot/")}
    # `5spot-agent pack` leaves this detector out.
    return files | imported("fivespot.adapters.node.pyroute2_connector")


def pack(archive: Path, files: dict[str, Path]) -> None:
    with ZipFile(archive, "w") as packed:
        for name, file in sorted(files.items()):
            packed.writestr(ZipInfo(name), file.read_bytes(), ZIP_DEFLATED, 9)


(FOLDER / f"{RELEASE}.txt").write_text("".join(f"{name}\n" for name in sorted(names_in(CHECKOUT))))
if ORDER[-1] == RELEASE:
    pack(FOLDER.parent / f"agents/{RELEASE}.zip", agent_files())
    code = imported(*(f"fivespot.adapters.kube.control.{of}.controller" for of in ("machine", "provider")))
    crds = {str(file.relative_to(CHECKOUT)): file for file in (CHECKOUT / "deploy/crds").glob("*.*.yaml")}
    pack(CONTROLLERS, code | crds)
