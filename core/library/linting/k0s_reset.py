"""Advise clean-up commands for a host of k0s whose reset does harm, or may miss something.

Without such commands, k0smotron runs a bare `k0s reset`, with no flag except `--kubelet-root-dir`, and only
logs a failure. A harm that follows from the manifest alone is a warning. No manifest shows sudo's
`secure_path`, what a script does, or whose files a folder has, so the other risks are notes.
"""

import json
import posixpath
import re
import shlex
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Final

import attrs

from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.decision.observation import MachineView
from fivespot.core.library.linting.embedded import Pitfall, clean_up_field
from fivespot.core.library.linting.k0s_flags import (
    DELETED_BY_FLAG,
    KUBELET_DIR,
    FoundFolder,
    flags_in,
    found_folder,
    is_same_folder,
    texts_of,
    without_defaults,
)
from fivespot.core.texts.phrases import escape_controls, join_first_names

_HOST: Final = "spec.infrastructureSpec.spec"
_STOP_COMMANDS: Final = {
    "K0sWorkerConfig": ("systemctl stop k0sworker",),
    "K0sControllerConfig": ("{k0s} etcd leave", "systemctl stop k0scontroller"),
}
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
_FOLDER_OF_K0S: Final = re.compile("k0s|kubelet", re.IGNORECASE)
_EXPANDED_BY_SHELL: Final = re.compile("[$`]|^~")
_SHARED_FOLDER: Final = re.compile(
    r"(?s)[^/].*|/+(?:home(?:/[^/]+)?|data|mnt|opt|root|scratch|srv|var(?:/lib)?)?"
)
"""A relative folder, or one that probably has the owner's files."""
_OWN_FOLDERS: Final = {"--data-dir": "/data/k0s", KUBELET_DIR: "/data/kubelet"}
# The controller does not update a RemoteMachine, and k0smotron reads the commands from there.
_IF_LENT: Final = (
    "if the host is lent or joining, first give its coming reset these commands: "
    "kubectl edit remotemachine NAME -n NAMESPACE"
)


@attrs.frozen(kw_only=True)
class _Reset:
    """What decides the reset of one host.

    Attributes:
        field: the name of the clean-up commands.
        commands: their value; None if k0smotron runs its own reset.
        installed: the flags of the installation.
        found: the folder that k0smotron hands to its own reset.
    """

    kind: str
    install_dir: str
    uses_sudo: bool
    field: str
    commands: list[str] | None
    installed: dict[str, str]
    found: FoundFolder | None

    @property
    def flags(self) -> dict[str, str]:
        return without_defaults(self.installed)

    @property
    def may_leave_k0s_running(self) -> bool:
        """Whether there are commands, and none stops k0s before the first reset, if there is one."""
        unquoted = re.sub("['\"]", "", "\n".join(self.commands or ()))
        before_reset = _ANY_RESET.split(unquoted)[0]
        stop = _STOP.format(service=_SERVICES[self.kind], rest=r"[^;&|\n]*")
        return bool(self.commands) and not re.search(stop, before_reset)

    @property
    def has_own_reset(self) -> bool:
        return any(map(_ANY_RESET.search, self.commands or ()))

    def lacks(self, flag: str) -> bool:
        if self.commands is None:
            return flag != KUBELET_DIR or self.found is None
        return self.has_own_reset and flag not in " ".join(self.commands)

    def passed_flags(self) -> dict[str, str]:
        if self.found is not None:
            return {KUBELET_DIR: self.found.path}
        return flags_in(" ; ".join(filter(_ANY_RESET.search, self.commands or ())))


def harmful_reset(spec: ScheduledMachineSpec | None) -> Pitfall | None:
    """Return the pitfall if k0smotron would delete another folder than the kubelet's, or not stop k0s."""
    reset = _reset_of(spec)
    return _harm(reset) if reset is not None else None


def k0s_reset_warnings(machines: Iterable[MachineView]) -> list[str]:
    """Return a text for each group of machines with the same `harmful_reset`."""
    return _by_machines(machines, _harm_text)


def k0s_reset_notes(machines: Iterable[MachineView]) -> list[str]:
    """Return each note once, with the machines that it concerns. A note may have several lines."""
    return _by_machines(machines, _stop_note, _edit_note, _folder_note)


def _by_machines(machines: Iterable[MachineView], *rules: Callable[[_Reset], str]) -> list[str]:
    names_by_text = defaultdict(list)
    for machine in machines:
        if reset := _reset_of(machine.spec):
            for text in filter(None, (rule(reset) for rule in rules)):
                names_by_text[text].append(machine.metadata.name)
    return [f"{join_first_names(names)}: {text}" for text, names in names_by_text.items()]


def _reset_of(spec: ScheduledMachineSpec | None) -> _Reset | None:
    if spec is None or spec.bootstrap_spec.kind not in _STOP_COMMANDS:
        return None
    host = spec.infrastructure_spec.spec
    # A pool replaces the host's fields, and after a job there is no clean-up.
    if spec.infrastructure_spec.kind != "RemoteMachine" or host.get("pool") or host.get("provisionJob"):
        return None
    bootstrap = spec.bootstrap_spec.spec
    field = clean_up_field(spec)
    commands = host.get(field)
    has_commands = isinstance(commands, list | tuple)
    return _Reset(
        kind=spec.bootstrap_spec.kind,
        install_dir=posixpath.normpath(str(bootstrap.get("k0sInstallDir") or "/usr/local/bin")),
        # For root, k0smotron leaves sudo out despite `useSudo`.
        uses_sudo=bool(host.get("useSudo")) and (host.get("user") or "root") != "root",
        field=field,
        commands=texts_of(commands) if has_commands else None,
        installed=flags_in(" ".join(texts_of(bootstrap.get("args")))),
        found=None if has_commands else found_folder(bootstrap),
    )


def _harm(reset: _Reset) -> Pitfall | None:
    if reset.commands == []:
        effect = "with an empty list, k0smotron neither stops nor resets k0s, so it runs on after the loan"
        return Pitfall(f"{_HOST}.{reset.field}", None, effect, _remedy_for_harm(reset))
    if (found := reset.found) is None:
        return None
    meant = reset.installed.get(KUBELET_DIR, found.written)
    if is_same_folder(found.path, meant):
        return None
    effect = f"each reset deletes all of {found.path}; k0smotron reads only the first {KUBELET_DIR}"
    if found.path != found.written or meant.startswith(found.path):
        effect += ", as far as it has ASCII letters, digits, /, _ and -"
    remedy = _remedy_for_harm(attrs.evolve(reset, installed=reset.installed | {KUBELET_DIR: meant}))
    return Pitfall(f"spec.bootstrapSpec.spec.{found.field}", meant, effect, remedy)


def _harm_text(reset: _Reset) -> str:
    harm = _harm(reset)
    return f"{harm.field}: {harm.effect}; {harm.remedy}" if harm else ""


def _remedy_for_harm(reset: _Reset) -> str:
    """Always name commands that end the harm, but leave out a flag whose folder is shared or unknown."""
    shared = _shared_folders(reset.flags)
    flags = {
        flag: value
        for flag, value in reset.flags.items()
        if flag not in shared and not _EXPANDED_BY_SHELL.search(value)
    }
    safe = attrs.evolve(reset, installed=flags)
    if reset.commands:
        remedy = _begin_with(_stop_and_reset(safe))
    else:
        remedy = f"write `{_commands_line(safe)}` in {_HOST}"
    caveats = "".join(
        f"; with {flag}, k0s deletes {DELETED_BY_FLAG[flag]}"
        if flag in flags
        else f"; that leaves out {flag}, so then follow the note of lint"
        for flag in reset.flags
    )
    return f"{remedy}{caveats}; {_IF_LENT}"


def _begin_with(commands: Iterable[str]) -> str:
    return f"begin that list with `{', '.join(map(json.dumps, commands))}`"


def _stop_note(reset: _Reset) -> str:
    if not reset.may_leave_k0s_running:
        return ""
    if reset.has_own_reset:
        return (
            f"{_HOST}.{reset.field} reset k0s before they stop it, and k0s refuses that, so pods run on "
            "after the loan, unless a script stops k0s first; "
            f"{_begin_with(_stop_commands(reset))}; {_IF_LENT}"
        )
    return (
        f"{_HOST}.{reset.field} replace k0smotron's stop and reset, so k0s runs on after the loan, "
        f"unless a script among them stops it; {_remedy_for_harm(reset)}"
    )


def _edit_note(reset: _Reset) -> str:
    risks = list(_risks(reset))
    if not risks or _harm(reset):
        return ""
    if remedy := _remedy_without_command(reset):
        return "; ".join([*risks, remedy])
    if reset.commands:
        return "; ".join([*risks, f"write `{escape_controls(_command(reset))}` in {_HOST}.{reset.field}"])
    return "; ".join([*risks, f"add to {_HOST}:\n  {_commands_line(reset)}"])


def _folder_note(reset: _Reset) -> str:
    """Name the emptied folders that are not known as shared, and whose path does not say whose they are."""
    passed = reset.passed_flags()
    folders = {
        flag: f"the folder of {flag}" if _EXPANDED_BY_SHELL.search(path) else escape_controls(path)
        for flag, path in passed.items()
        if flag in _OWN_FOLDERS
        and flag not in _shared_folders(passed)
        and not _FOLDER_OF_K0S.search(posixpath.normpath(path))
    }
    if not folders or _harm(reset):
        return ""
    edits = " and ".join(f"/{posixpath.basename(_OWN_FOLDERS[flag])} to each {flag}" for flag in folders)
    return (
        f"each reset deletes all of {' and '.join(folders.values())}; that is right if only k0s uses it; "
        f"otherwise append {edits}; a lent host keeps its old reset, see docs/cluster-api.md"
    )


def _risks(reset: _Reset) -> Iterator[str]:
    is_bare = reset.commands is None or any(map(_BARE_RESET.search, reset.commands))
    if reset.uses_sudo and is_bare and reset.install_dir not in _ALWAYS_SEARCHED:
        yield f"with useSudo, each reset fails if sudo's secure_path lacks {reset.install_dir}"
    for flag in filter(reset.lacks, reset.flags):
        yield (
            f"the reset lacks {flag}, so pods may outlive the loan "
            f"(with it, k0s deletes {DELETED_BY_FLAG[flag]}, so add it only if the owner has none there)"
        )
    for folder in _shared_folders(reset.passed_flags()).values():
        yield f"each reset deletes all of {escape_controls(folder)}, where the owner may have files"


def _shared_folders(flags: Mapping[str, str]) -> dict[str, str]:
    return {
        flag: value
        for flag, value in flags.items()
        if flag in _OWN_FOLDERS
        and not _EXPANDED_BY_SHELL.search(value)
        and _SHARED_FOLDER.fullmatch(posixpath.normpath(value))
    }


def _remedy_without_command(reset: _Reset) -> str:
    """Return the remedy if a command to paste would delete the owner's files, or cannot be known; else ""."""
    if flag := next(iter(_shared_folders(reset.flags)), None):
        return f"first give {flag} a folder that only k0s uses, such as {_OWN_FOLDERS[flag]}"
    if any(map(_EXPANDED_BY_SHELL.search, reset.flags.values())):
        stop = ", ".join(f"`{command}`" for command in _stop_commands(reset))
        return escape_controls(
            f"in {_HOST}.{reset.field}, run {stop} and `{_program(reset)} reset` "
            f"with the same {' and '.join(reset.flags)} as in spec.bootstrapSpec.spec.args"
        )
    return ""


def _commands_line(reset: _Reset) -> str:
    return f"{reset.field}: {json.dumps(_stop_and_reset(reset))}"


def _stop_and_reset(reset: _Reset) -> list[str]:
    return [*_stop_commands(reset), _command(reset)]


def _stop_commands(reset: _Reset) -> list[str]:
    return [command.format(k0s=_program(reset)) for command in _STOP_COMMANDS[reset.kind]]


def _command(reset: _Reset) -> str:
    flags = (f"{flag}={shlex.quote(value)}" for flag, value in reset.flags.items())
    return " ".join([_program(reset), "reset", *flags])


def _program(reset: _Reset) -> str:
    return shlex.quote(posixpath.join(reset.install_dir, "k0s"))
