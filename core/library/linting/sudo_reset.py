"""Advise clean-up commands for a k0s worker that k0smotron resets with sudo.

k0smotron installs k0s by its full path, but runs a bare `k0s reset`, and only logs a failure. No manifest
shows sudo's `secure_path`, so this is a note. It is no `Finding`, because the piped output of `lint` stays as
released (ADR/0040).
"""

import json
import posixpath
import re
import shlex
from collections import defaultdict
from collections.abc import Iterable
from typing import Final

from fivespot.core.decision.observation import MachineView
from fivespot.core.library.linting.embedded import clean_up_field
from fivespot.core.texts.phrases import join_first_names

_ALWAYS_SEARCHED: Final = ("/bin", "/sbin", "/usr/bin", "/usr/sbin")
_BARE_RESET: Final = re.compile(r"(?:^|[;&|(\n])\s*(?:sudo\s+)?k0s\s+reset\b")
_FOLDER_FLAG: Final = re.compile(r"--(?:data|kubelet-root)-dir[ =]\S+")
"""The flags of the installation that the reset needs, too."""


def sudo_reset_notes(machines: Iterable[MachineView]) -> list[str]:
    """Return a note, which may have several lines, for each group of machines that need the same edit."""
    names_by_advice = defaultdict(list)
    for machine in machines:
        if advice := _advice(machine):
            names_by_advice[advice].append(machine.metadata.name)
    return [f"{join_first_names(names)}: {advice}" for advice, names in names_by_advice.items()]


def _advice(machine: MachineView) -> str:
    spec = machine.spec
    if spec is None or spec.bootstrap_spec.kind != "K0sWorkerConfig":
        return ""
    host = spec.infrastructure_spec.spec
    # A pool replaces the host's fields, and after a job there is no clean-up.
    if spec.infrastructure_spec.kind != "RemoteMachine" or host.get("pool") or host.get("provisionJob"):
        return ""
    # For root, k0smotron leaves sudo out despite `useSudo`.
    uses_sudo = host.get("useSudo") and (host.get("user") or "root") != "root"
    folder = posixpath.normpath(str(spec.bootstrap_spec.spec.get("k0sInstallDir") or "/usr/local/bin"))
    if not uses_sudo or folder in _ALWAYS_SEARCHED:
        return ""
    risk = f"with useSudo, each reset fails if sudo's secure_path lacks {folder}"
    reset = f"{shlex.quote(posixpath.join(folder, 'k0s'))} reset"
    field = clean_up_field(spec)
    if commands := _texts(host.get(field)):
        is_bare = any(map(_BARE_RESET.search, commands))
        return f"{risk}; write `{reset}` in spec.infrastructureSpec.spec.{field}" if is_bare else ""
    flags = _FOLDER_FLAG.findall(" ".join(_texts(spec.bootstrap_spec.spec.get("args"))))
    commands = ["systemctl stop k0sworker", " ".join([reset, *flags])]
    return f"{risk}; add to spec.infrastructureSpec.spec:\n  {field}: {json.dumps(commands)}"


def _texts(value: object) -> list[str]:
    return [str(each) for each in value] if isinstance(value, list | tuple) else []
