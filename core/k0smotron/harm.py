"""The resets that may destroy data, or leave the kubelet running. No loan begins with one.

A reset may delete only a folder whose path says that it belongs to k0s. Clean-up commands that a user has
written are that user's decision, and another provider than k0smotron cleans up by itself.
"""

import functools
import json
from typing import Final

import attrs

from fivespot.core.k0smotron.flags import (
    DELETED_BY_FLAG,
    KUBELET_DIR,
    OWN_FOLDERS,
    flags_of_k0s,
    is_expanded_by_shell,
    is_folder_of_k0s,
    is_plain_folder,
    is_same_folder,
)
from fivespot.core.k0smotron.reset import CleanUp, Installation

HOST_SPEC: Final = "spec.infrastructureSpec.spec"


@attrs.frozen
class Harm:
    """The harm that a loan would do to the host, in terms of the ScheduledMachine.

    Attributes:
        field, value: the cause; the value is None if it says nothing.
        correction: clean-up commands that end the harm, and delete only what k0s has made; empty if we know
            of none.
    """

    field: str
    value: str | None
    effect: str
    remedy: str
    correction: tuple[str, ...] = ()

    @property
    def consequence(self) -> str:
        """The effect, and what the controller does about it."""
        return f"{self.effect}; for that reason, no loan begins"

    @property
    def refusal(self) -> str:
        """The same with the field and the remedy."""
        return f"{self.field}: {self.consequence}: {self.remedy}"


@functools.lru_cache(maxsize=256)
def harm_of(installation: Installation, clean_up: CleanUp | None) -> Harm | None:
    """Return the harm that the reset would do; None if none is known."""
    if clean_up is None:
        return None
    if clean_up.has_job:
        effect = (
            "k0smotron never cleans up a host that a job has installed, so the kubelet runs on after the loan"
        )
        return Harm(f"{HOST_SPEC}.provisionJob", None, effect, "remove provisionJob, and set sshKeyRef")
    if clean_up.commands or clean_up.awaits_pool:
        return None
    field = f"{HOST_SPEC}.{clean_up.field}"
    if not installation.is_k0s:
        effect = f"k0smotron stops only k0s, so with {installation.kind} the kubelet runs on after the loan"
        remedy = f"add {clean_up.field} that stop the kubelet and its containers, and reset the Node"
        return Harm(field, None, effect, remedy)
    if clean_up.commands is None:
        return _harm_to_folder(installation, clean_up)
    effect = "with an empty list, k0smotron neither stops nor resets k0s, so it runs on after the loan"
    return Harm(field, None, effect, advice_on_commands(installation, clean_up), installation.safe_reset())


@functools.lru_cache(maxsize=256)
def harm_of_new_loan(installation: Installation, clean_up: CleanUp | None) -> Harm | None:
    """Like `harm_of`, but also refuse an installation whose complete reset needs an unsafe flag.

    A running loan with such a flag needs no correction: k0smotron's own reset leaves the flag out.
    """
    harm = harm_of(installation, clean_up)
    if harm is not None or clean_up is None or clean_up.commands or clean_up.awaits_pool:
        return harm
    return _harm_of_unjudged_flag(installation, clean_up)


def deletes_data(installation: Installation) -> bool:
    """Whether k0smotron's own reset of this installation would destroy data."""
    return _harm_to_folder(installation, CleanUp(field="cleanUpCommands")) is not None


def _harm_to_folder(installation: Installation, clean_up: CleanUp) -> Harm | None:
    if (found := installation.found) is None:
        return None
    meant = installation.written_flags.get(KUBELET_DIR, found.written)
    installation = attrs.evolve(installation, written_flags=installation.written_flags | {KUBELET_DIR: meant})
    effect = f"each reset deletes all of {found.path}"
    if not is_same_folder(found.path, meant):
        effect += f"; k0smotron reads only the first {KUBELET_DIR}"
        if found.path != found.written or meant.startswith(found.path):
            effect += ", as far as it has ASCII letters, digits, /, _ and -"
        remedy = advice_on_commands(installation, clean_up)
    elif not is_folder_of_k0s(meant):
        effect += ", where the owner may have files"
        remedy = _remedy_for_flag(installation, clean_up, KUBELET_DIR)
    else:
        return None
    field = f"spec.bootstrapSpec.spec.{found.field}"
    return Harm(field, meant, effect, remedy, installation.safe_reset())


def _harm_of_unjudged_flag(installation: Installation, clean_up: CleanUp) -> Harm | None:
    unjudged = _unjudged_flags(installation)
    if not unjudged:
        return None
    flag = next(iter(unjudged))
    effect = (
        f"a reset without {flag} may leave pods running, "
        f"and one with it deletes {DELETED_BY_FLAG[flag]}, where the owner may have some"
    )
    remedy = _remedy_for_flag(installation, clean_up, flag)
    return Harm("spec.bootstrapSpec.spec.args", unjudged[flag], effect, remedy)


def _unjudged_flags(installation: Installation) -> dict[str, str]:
    """Return the flags with which a reset may delete what the owner has."""
    flags = installation.flags
    safe = flags_of_k0s(flags)
    return {flag: value for flag, value in flags.items() if flag not in safe}


def _remedy_for_flag(installation: Installation, clean_up: CleanUp, flag: str) -> str:
    """Offer commands to paste only if they delete no home, and no folder that is unknown here."""
    change = f"remove {flag}"
    if flag in OWN_FOLDERS:
        change = f"give {flag} a folder whose path says that only k0s uses it, such as {OWN_FOLDERS[flag]}"
    unjudged = _unjudged_flags(installation)
    can_be_pasted = all(
        is_plain_folder(value) if name in OWN_FOLDERS else not is_expanded_by_shell(value)
        for name, value in unjudged.items()
    )
    if not unjudged or not can_be_pasted:
        return f"{change}, or write your own {clean_up.field} in {HOST_SPEC}"
    line = clean_up.line(installation.stop_and_reset(installation.flags))
    return f"{change}; if only k0s uses {' and '.join(unjudged.values())}, write `{line}` in {HOST_SPEC}"


def advice_on_commands(installation: Installation, clean_up: CleanUp) -> str:
    """Name commands that stop and reset k0s. They leave out a flag that is not known to belong to k0s."""
    flags = flags_of_k0s(installation.flags)
    commands = installation.stop_and_reset(flags)
    advice = (
        begin_with(commands) if clean_up.commands else f"write `{clean_up.line(commands)}` in {HOST_SPEC}"
    )
    return advice + "".join(
        f"; with {flag}, k0s deletes {DELETED_BY_FLAG[flag]}"
        if flag in flags
        else f"; that leaves out {flag}, so then follow the note of lint"
        for flag in installation.flags
    )


def begin_with(commands: list[str]) -> str:
    """Advise commands for the beginning of a user's clean-up commands."""
    return f"begin that list with `{', '.join(map(json.dumps, commands))}`"
