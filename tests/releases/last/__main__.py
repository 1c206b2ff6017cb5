"""Record this checkout as the last release: `python -m tests.releases.last`."""

import subprocess
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

from tests.releases.last import MANUAL, PACKAGE
from tests.releases.manual_names import shown_in
from tests.releases.surface import ROOT, manual, surface

FOLDERS = {"src/fivespot": "fivespot", "deploy/crds": "deploy/crds"}
FOLDERS |= {name: f"fivespot/{name}" for name in ("adapters", "agent", "cli", "core")}
"""The folders of the checkout, and their places in the archive."""

MANUAL.write_text("".join(f"{line}\n" for line in sorted(shown_in(manual(), surface()))), encoding="utf-8")
with ZipFile(PACKAGE, "w") as archive:
    for folder, place in FOLDERS.items():
        for name in subprocess.check_output(["git", "ls-files"], cwd=ROOT / folder, text=True).splitlines():
            archive.writestr(ZipInfo(f"{place}/{name}"), (ROOT / folder / name).read_bytes(), ZIP_DEFLATED, 9)
