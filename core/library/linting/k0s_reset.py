"""Advise clean-up commands for a k0s worker that k0smotron's own reset may miss.

k0smotron installs k0s by its full path and with `args`. But it runs a bare `k0s reset`, with no flag except
`--kubelet-root-dir`, and only logs a failure. No manifest shows sudo's `secure_path`, or whether the data is
meant to stay, so this is a note. It is no `Finding`, because the piped output of `lint` stays as released
(ADR/0040).
"""

import itertools
import json
import posixpath
import re
import shlex
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from fivespot.core.decision.observation import MachineView
from fivespot.core.library.linting.embedded import clean_up_field
from fivespot.core.texts.phrases import escape_controls, join_first_names

_ALWAYS_SEARCHED: Final = ("/bin", "/sbin", "/usr/bin", "/usr/sbin")
_BARE_RESET: Final = re.compile(r"(?:^|[;&|(\n])\s*(?:sudo\s+)?k0s\s+reset\b")
_ANY_RESET: Final = re.compile(r"\bk0s['\"]?\s+reset\b")
_SHARED_FOLDER: Final = re.compile(
    r"(?s)[^/].*|/+(?:home(?:/[^/]+)?|data|mnt|opt|root|scratch|srv|var(?:/lib)?)?"
)
"""A relative folder, or one that probably has the owner's files."""
_DELETED_BY_FLAG: Final = {
    "--data-dir": "all files in that folder",
    "--kubelet-root-dir": "all files in that folder",
    "--cri-socket": "all pods of that runtime",
}
"""The flags of the installation that the reset needs, too, and what it deletes with each."""


def k0s_reset_notes(machines: Iterable[MachineView]) -> list[str]:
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
    field = clean_up_field(spec)
    commands = _texts(host.get(field))
    flags = _reset_flags(_texts(spec.bootstrap_spec.spec.get("args")))
    risks = [
        f"the reset lacks {flag}, so pods may outlive the loan "
        f"(with it, k0s deletes {_DELETED_BY_FLAG[flag]}, so add it only if the owner has none there)"
        for flag in flags
        if _reset_lacks(flag, commands)
    ]
    is_bare = not commands or any(map(_BARE_RESET.search, commands))
    if uses_sudo and is_bare and folder not in _ALWAYS_SEARCHED:
        risks.insert(0, f"with useSudo, each reset fails if sudo's secure_path lacks {folder}")
    return "; ".join([*risks, _remedy(folder, flags, field, commands)]) if risks else ""


def _remedy(folder: str, flags: Mapping[str, str], field: str, commands: Sequence[str]) -> str:
    reset = f"{shlex.quote(posixpath.join(folder, 'k0s'))} reset"
    if any(re.search("[$`]|^~", value) for value in flags.values()):  # only the host's shell knows the value
        return (
            f"in spec.infrastructureSpec.spec.{field}, stop k0sworker and run `{reset}` "
            f"with the same {' and '.join(flags)} as in spec.bootstrapSpec.spec.args"
        )
    for flag, value in flags.items():
        if flag.endswith("-dir") and _SHARED_FOLDER.fullmatch(posixpath.normpath(value)):
            return f"first give {flag} a folder that only k0s uses, such as /data/k0s"
    reset += "".join(f" {flag}={shlex.quote(value)}" for flag, value in flags.items())
    if commands:
        return f"write `{escape_controls(reset)}` in spec.infrastructureSpec.spec.{field}"
    return (
        f"add to spec.infrastructureSpec.spec:\n  {field}: {json.dumps(['systemctl stop k0sworker', reset])}"
    )


def _reset_lacks(flag: str, commands: Sequence[str]) -> bool:
    if not commands:
        return flag != "--kubelet-root-dir"
    return any(map(_ANY_RESET.search, commands)) and flag not in " ".join(commands)


def _reset_flags(args: Sequence[str]) -> dict[str, str]:
    try:
        words = shlex.split(" ".join(args))  # k0smotron hands them to a shell, without quotes
    except ValueError:  # an open quote: the installation fails
        return {}
    flags = {}
    for index, word in enumerate(words):
        flag, _, value = word.partition("=")
        if flag in _DELETED_BY_FLAG:
            # A path that is cut at an unquoted blank would make the reset delete another folder.
            rest = itertools.takewhile(lambda each: not each.startswith("-"), words[index + 1 :])
            flags[flag] = " ".join(filter(None, [value, *rest]))
    if posixpath.normpath(flags.get("--data-dir", "")) == "/var/lib/k0s":  # the default
        del flags["--data-dir"]
    return {flag: value for flag, value in flags.items() if value}


def _texts(value: object) -> list[str]:
    return [str(each) for each in value] if isinstance(value, list | tuple) else []
