"""Advise clean-up commands for a host of k0s whose reset may miss something.

No manifest shows sudo's `secure_path`, what a script does, or whose files a folder has, so these risks are
notes. The controller refuses a reset whose harm is certain (`k0smotron/harm.py`).
"""

import posixpath
import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Final

import attrs

from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.spec_host import reset_in
from fivespot.core.k0smotron.flags import (
    DELETED_BY_FLAG,
    KUBELET_DIR,
    OWN_FOLDERS,
    flags_in,
    is_expanded_by_shell,
    is_folder_of_k0s,
    shared_folders,
)
from fivespot.core.k0smotron.harm import HOST_SPEC, advice_on_commands, begin_with
from fivespot.core.k0smotron.reset import CleanUp, Installation
from fivespot.core.texts.phrases import escape_controls, join_first_names

_SERVICES: Final = {"K0sWorkerConfig": "k0sworker", "K0sControllerConfig": "k0scontroller"}
_ALWAYS_SEARCHED: Final = ("/bin", "/sbin", "/usr/bin", "/usr/sbin")
_BARE_RESET: Final = re.compile(r"(?:^|[;&|(\n])\s*(?:sudo\s+)?k0s\s+reset\b")
_ANY_RESET: Final = re.compile(r"\bk0s['\"]?\s+reset\b")
_STOP: Final = r"""(?x)
    \bsystemctl\b (?={rest}\s(?:stop|--now)\b) (?!{rest}\senable\b) {rest} \s (?:{service}\b|k0s\w*\*)
    | \b{service} \s+ stop\b  # service, rc-service or /etc/init.d
    | \bk0s \s+ stop\b
"""
"""The usual ways to stop k0s, without quotes. A signal is none: the service starts k0s again."""
# The controller corrects only a harmful reset, and k0smotron reads the commands from the RemoteMachine.
_IF_LENT: Final = (
    "if the host is lent or joining, first give its coming reset these commands: "
    "kubectl edit remotemachine NAME -n NAMESPACE"
)


@attrs.frozen
class _Reset:
    """The reset of one host of k0s."""

    k0s: Installation
    clean_up: CleanUp

    @property
    def commands(self) -> tuple[str, ...]:
        return self.clean_up.commands or ()

    @property
    def field(self) -> str:
        return f"{HOST_SPEC}.{self.clean_up.field}"

    @property
    def may_leave_k0s_running(self) -> bool:
        """Whether there are commands, and none stops k0s before the first reset, if there is one."""
        unquoted = re.sub("['\"]", "", "\n".join(self.commands))
        before_reset = _ANY_RESET.split(unquoted)[0]
        stop = _STOP.format(service=_SERVICES[self.k0s.kind], rest=r"[^;&|\n]*")
        return bool(self.commands) and not re.search(stop, before_reset)

    @property
    def has_own_reset(self) -> bool:
        return any(map(_ANY_RESET.search, self.commands))

    def lacks(self, flag: str) -> bool:
        if not self.commands:
            return flag != KUBELET_DIR or self.k0s.found is None
        return self.has_own_reset and flag not in " ".join(self.commands)

    def passed_flags(self) -> Mapping[str, str]:
        if not self.commands and self.k0s.found is not None:
            return {KUBELET_DIR: self.k0s.found.path}
        return flags_in(" ; ".join(filter(_ANY_RESET.search, self.commands)))


def harmful_reset_warnings(machines: Iterable[MachineView]) -> list[str]:
    """Return a text for each group of machines with the same harmful reset."""
    return _by_machines(machines, lambda machine: [machine.harm.refusal] if machine.harm else [])


def k0s_reset_notes(machines: Iterable[MachineView]) -> list[str]:
    """Return each note once, with the machines that it concerns. A note may have several lines."""
    return _by_machines(machines, _notes)


def _by_machines(machines: Iterable[MachineView], texts: Callable[[MachineView], list[str]]) -> list[str]:
    names_by_text = defaultdict(list)
    for machine in machines:
        for text in filter(None, texts(machine)):
            names_by_text[text].append(machine.metadata.name)
    return [f"{join_first_names(names)}: {text}" for text, names in names_by_text.items()]


def _notes(machine: MachineView) -> list[str]:
    if machine.spec is None or machine.harm is not None:
        return []
    installation, clean_up = reset_in(machine.spec)
    if not installation.is_k0s or clean_up is None or clean_up.awaits_pool:
        return []
    return [note(_Reset(installation, clean_up)) for note in (_stop_note, _edit_note, _folder_note)]


def _stop_note(reset: _Reset) -> str:
    if not reset.may_leave_k0s_running:
        return ""
    if reset.has_own_reset:
        return (
            f"{reset.field} reset k0s before they stop it, and k0s refuses that, so pods run on "
            "after the loan, unless a script stops k0s first; "
            f"{begin_with(reset.k0s.stop_commands())}; {_IF_LENT}"
        )
    return (
        f"{reset.field} replace k0smotron's stop and reset, so k0s runs on after the loan, "
        f"unless a script among them stops it; {advice_on_commands(reset.k0s, reset.clean_up)}; {_IF_LENT}"
    )


def _edit_note(reset: _Reset) -> str:
    if not (risks := list(_risks(reset))):
        return ""
    k0s = reset.k0s
    if remedy := _remedy_without_command(reset):
        return "; ".join([*risks, remedy])
    if reset.commands:
        return "; ".join(
            [*risks, f"write `{escape_controls(k0s.reset_command(k0s.flags))}` in {reset.field}"]
        )
    return "; ".join([*risks, f"add to {HOST_SPEC}:\n  {reset.clean_up.line(k0s.stop_and_reset(k0s.flags))}"])


def _folder_note(reset: _Reset) -> str:
    """Name the emptied folders that are not known as shared, and whose path does not say whose they are."""
    passed = reset.passed_flags()
    folders = {
        flag: f"the folder of {flag}" if is_expanded_by_shell(path) else escape_controls(path)
        for flag, path in passed.items()
        if flag in OWN_FOLDERS and flag not in shared_folders(passed) and not is_folder_of_k0s(path)
    }
    if not folders:
        return ""
    edits = " and ".join(f"/{posixpath.basename(OWN_FOLDERS[flag])} to each {flag}" for flag in folders)
    return (
        f"each reset deletes all of {' and '.join(folders.values())}; that is right if only k0s uses it; "
        f"otherwise append {edits}; a lent host keeps its old reset, see docs/cluster-api.md"
    )


def _risks(reset: _Reset) -> Iterator[str]:
    is_bare = not reset.commands or any(map(_BARE_RESET.search, reset.commands))
    if reset.clean_up.uses_sudo and is_bare and reset.k0s.install_dir not in _ALWAYS_SEARCHED:
        yield f"with useSudo, each reset fails if sudo's secure_path lacks {reset.k0s.install_dir}"
    for flag in filter(reset.lacks, reset.k0s.flags):
        yield (
            f"the reset lacks {flag}, so pods may outlive the loan "
            f"(with it, k0s deletes {DELETED_BY_FLAG[flag]}, so add it only if the owner has none there)"
        )
    for folder in shared_folders(reset.passed_flags()).values():
        yield f"each reset deletes all of {escape_controls(folder)}, where the owner may have files"


def _remedy_without_command(reset: _Reset) -> str:
    """Return the remedy if a command to paste would delete the owner's files, or cannot be known; else ""."""
    k0s = reset.k0s
    if flag := next(iter(shared_folders(k0s.flags)), None):
        return f"first give {flag} a folder that only k0s uses, such as {OWN_FOLDERS[flag]}"
    if any(map(is_expanded_by_shell, k0s.flags.values())):
        stop = ", ".join(f"`{command}`" for command in k0s.stop_commands())
        return escape_controls(
            f"in {reset.field}, run {stop} and `{k0s.program} reset` "
            f"with the same {' and '.join(k0s.flags)} as in spec.bootstrapSpec.spec.args"
        )
    return ""
