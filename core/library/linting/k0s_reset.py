"""Name what a user's own clean-up commands for k0s may miss or delete.

The controller leaves such commands alone, and no manifest shows what a script does, so these risks are notes.
Nor does it see a pool's commands before a loan. It completes or refuses every other reset.
"""

import posixpath
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.spec_host import reset_in
from fivespot.core.k0smotron.flags import (
    DELETED_BY_FLAG,
    OWN_FOLDERS,
    flags_in,
    is_expanded_by_shell,
    is_folder_of_k0s,
    names_k0s,
)
from fivespot.core.k0smotron.harm import (
    HOST_SPEC,
    advice_on_commands,
    begin_with,
    deletes_data,
    harm_of_new_loan,
)
from fivespot.core.k0smotron.reset import SERVICES, CleanUp, Installation, complete_reset
from fivespot.core.library.statements import grouped
from fivespot.core.public.remarks import Remark, note, warning
from fivespot.core.texts.phrases import escape_controls, join_first_names

_BARE_RESET: Final = re.compile(r"(?:^|[;&|(\n])\s*(?:sudo\s+)?k0s\s+reset\b")
_ANY_RESET: Final = re.compile(r"\bk0s['\"]?\s+reset\b")
_STOP: Final = r"""(?x)
    \bsystemctl\b (?={rest}\s(?:stop|--now)\b) (?!{rest}\senable\b) {rest} \s (?:{service}\b|k0s\w*\*)
    | \b{service} \s+ stop\b  # service, rc-service or /etc/init.d
    | \bk0s \s+ stop\b
"""
"""The usual ways to stop k0s, without quotes. A signal is none: the service starts k0s again."""
# An edit of the spec does not reach the RemoteMachine, from which k0smotron reads the commands.
_IF_LENT: Final = (
    "if the host is lent or joining, first give its coming reset these commands: "
    "kubectl edit remotemachine NAME -n NAMESPACE"
)


@attrs.frozen
class _Reset:
    """The reset of one host of k0s, with a user's own commands."""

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
        """Whether no command stops k0s before the first reset, if there is one."""
        unquoted = re.sub("['\"]", "", "\n".join(self.commands))
        before_reset = _ANY_RESET.split(unquoted)[0]
        stop = _STOP.format(service=SERVICES[self.k0s.kind], rest=r"[^;&|\n]*")
        return not re.search(stop, before_reset)

    @property
    def has_own_reset(self) -> bool:
        return any(map(_ANY_RESET.search, self.commands))

    def lacks(self, flag: str) -> bool:
        return self.has_own_reset and flag not in " ".join(self.commands)

    def passed_flags(self) -> Mapping[str, str]:
        return flags_in(" ; ".join(filter(_ANY_RESET.search, self.commands)))


def reset_remarks(machine: MachineView) -> list[Remark]:
    """Return the warning on a machine's harmful reset, or else the notes on its risks."""
    if (harm := machine.harm) is not None:
        return [
            warning.on_field(reasons.HARMFUL_RESET, harm.field, harm.value, harm.consequence, harm.remedy)
        ]
    if machine.spec is None or machine.spec.node is not None:
        return []
    installation, clean_up = reset_in(machine.spec)
    if not installation.is_k0s or clean_up is None:
        return []
    if clean_up.awaits_pool:
        return _pool_notes(installation, clean_up)
    if not clean_up.commands:
        return []
    reset = _Reset(installation, clean_up)
    return [each for rule in (_stop_note, _edit_note, _folder_note) if (each := rule(reset))]


def grouped_reset_remarks(machines: Iterable[MachineView]) -> list[Remark]:
    """Return each of the `reset_remarks` once, with the machines that it concerns."""
    found = (
        (attrs.evolve(each, field=each.field if it.harm else "", value=None), it.metadata)
        for it in machines
        for each in reset_remarks(it)
    )
    return [
        attrs.evolve(
            remark,
            subject=join_first_names([meta.name for _, meta in group]),
            machines=tuple(meta.key for _, meta in group),
        )
        for remark, group in grouped(found, lambda pair: pair[0]).items()
    ]


def _pool_notes(k0s: Installation, clean_up: CleanUp) -> list[Remark]:
    """Name what a pooled host without commands would get. The controller cannot know that before the loan."""
    no_commands = CleanUp(field=clean_up.field)
    if deletes_data(k0s):
        effect = "the controller corrects each reset, and the host then stays reserved for this machine"
    elif complete_reset(k0s, no_commands) or harm_of_new_loan(k0s, no_commands):
        effect = "the reset misses k0s or its data"
    else:
        return []
    text = f"unless the pooled host has {clean_up.field}, {effect}"
    remedy = "write them in spec.machine of each PooledRemoteMachine; see docs/cluster-api.md#pools"
    return [note.on_field("ResetMayFail", f"{HOST_SPEC}.pool", None, text, remedy)]


def _stop_note(reset: _Reset) -> Remark | None:
    if not reset.may_leave_k0s_running:
        return None
    if reset.has_own_reset:
        text = (
            f"{reset.field} reset k0s before they stop it, and k0s refuses that, so pods run on "
            "after the loan, unless a script stops k0s first"
        )
        remedy = begin_with(reset.k0s.stop_commands())
    else:
        text = (
            f"{reset.field} replace k0smotron's stop and reset, so k0s runs on after the loan, "
            "unless a script among them stops it"
        )
        remedy = advice_on_commands(reset.k0s, reset.clean_up)
    return note.on_field("ResetMayNotStop", HOST_SPEC, None, text, f"{remedy}; {_IF_LENT}")


def _edit_note(reset: _Reset) -> Remark | None:
    if not (risks := "; ".join(_risks(reset))):
        return None
    k0s = reset.k0s
    edit = f"write `{escape_controls(k0s.reset_command(k0s.flags))}` in {reset.field}"
    return note.on_field("ResetMayFail", HOST_SPEC, None, risks, _remedy_without_command(reset) or edit)


def _folder_note(reset: _Reset) -> Remark | None:
    """Name the emptied folders whose path does not say that they belong to k0s."""
    folders = {
        flag: f"the folder of {flag}" if is_expanded_by_shell(path) else escape_controls(path)
        for flag, path in reset.passed_flags().items()
        if flag in OWN_FOLDERS and not names_k0s(path)
    }
    if not folders:
        return None
    edits = " and ".join(f"/{posixpath.basename(OWN_FOLDERS[flag])} to each {flag}" for flag in folders)
    text = f"each reset deletes all of {' and '.join(folders.values())}; that is right if only k0s uses it"
    remedy = f"otherwise append {edits}; a lent host keeps its old reset, see docs/cluster-api.md"
    return note.on_field("ResetDeletesFolder", HOST_SPEC, None, text, remedy)


def _risks(reset: _Reset) -> Iterator[str]:
    with_sudo = reset.clean_up.uses_sudo
    if any(map(_BARE_RESET.search, reset.commands)) and not reset.k0s.is_on_path(with_sudo=with_sudo):
        path = "sudo's secure_path" if with_sudo else "PATH"
        yield f"each reset fails if {path} lacks {escape_controls(reset.k0s.install_dir)}"
    for flag in filter(reset.lacks, reset.k0s.flags):
        yield (
            f"the reset lacks {flag}, so pods may outlive the loan "
            f"(with it, k0s deletes {DELETED_BY_FLAG[flag]}, so add it only if the owner has none there)"
        )


def _remedy_without_command(reset: _Reset) -> str:
    """Return the remedy if a command to paste would delete the owner's files, or cannot be known; else ""."""
    k0s = reset.k0s
    if any(map(is_expanded_by_shell, k0s.flags.values())):
        stop = ", ".join(f"`{command}`" for command in k0s.stop_commands())
        return escape_controls(
            f"in {reset.field}, run {stop} and `{k0s.program} reset` "
            f"with the same {' and '.join(k0s.flags)} as in spec.bootstrapSpec.spec.args"
        )
    for flag, path in k0s.flags.items():
        if flag in OWN_FOLDERS and not is_folder_of_k0s(path):
            return f"first give {flag} a folder that only k0s uses, such as {OWN_FOLDERS[flag]}"
    return ""
