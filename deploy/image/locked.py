#!/usr/bin/env python3
"""Print the entries of constraints.txt that build and run 5-Spot, for the image and `make demo`.

pip checks hashes only with a complete list of packages, and constraints.txt also has those for development.
"""

import json
import re
import subprocess
import sys
import tomllib
from pathlib import Path
from tempfile import NamedTemporaryFile

SOURCE = Path(__file__).resolve().parents[2]


def main() -> None:
    """Ask pip which packages it would install, and print their versions and hashes."""
    constraints = (SOURCE / "constraints.txt").read_text()
    entries = re.findall(r"^\S.*(?:\n +--hash.*)*", constraints, re.MULTILINE)
    settings = tomllib.loads((SOURCE / "pyproject.toml").read_text())
    wanted = [*settings["project"]["dependencies"], *settings["build-system"]["requires"]]
    with NamedTemporaryFile("w") as versions:
        print(*(entry.partition(" \\")[0] for entry in entries), sep="\n", file=versions, flush=True)
        options = (
            "--quiet",
            "--disable-pip-version-check",
            "--dry-run",
            "--ignore-installed",
            "--report=-",
            f"--constraint={versions.name}",
        )
        ask = [sys.executable, "-m", "pip", "install", *options, *wanted]
        answer = subprocess.run(ask, check=False, stdout=subprocess.PIPE)
    if answer.returncode:
        sys.exit(answer.returncode)  # pip has printed the cause
    needed = {name(each["metadata"]["name"]) for each in json.loads(answer.stdout)["install"]}
    print(*(entry for entry in entries if name(entry) in needed), sep="\n")


def name(entry: str) -> str:
    """Return the normalised name at the beginning of an entry."""
    return re.sub("[-_.]+", "-", re.split("[^A-Za-z0-9._-]", entry, maxsplit=1)[0]).lower()


if __name__ == "__main__":
    main()
