"""The reset of a host, as its bootstrap object and its RemoteMachine determine it.

With clean-up commands, k0smotron runs only these. Without, it stops k0s and runs a bare `k0s reset`, with no
flag except `--kubelet-root-dir`. It only logs a failure.
"""

import functools
import json
import posixpath
import shlex
from collections.abc import Mapping
from typing import Any, Final, cast

import attrs

from fivespot.core.k0smotron.flags import FoundFolder, flags_in, found_folder, texts_of, without_defaults
from fivespot.core.names import K0SMOTRON_KIND

_STOP_COMMANDS: Final = {
    "K0sWorkerConfig": ("systemctl stop k0sworker",),
    "K0sControllerConfig": ("{k0s} etcd leave", "systemctl stop k0scontroller"),
}


@attrs.frozen(kw_only=True)
class Installation:
    """What a bootstrap object installs. For another kind than those of k0s, only `kind` has a meaning.

    Attributes:
        written_flags: the flags of the installation that matter to a reset.
        found: the folder that k0smotron hands to its own reset.
    """

    kind: str
    install_dir: str = "/usr/local/bin"
    written_flags: frozendict[str, str] = frozendict()
    found: FoundFolder | None = None

    @property
    def is_k0s(self) -> bool:
        """Whether k0smotron can stop and reset it without clean-up commands."""
        return self.kind in _STOP_COMMANDS

    @property
    def flags(self) -> dict[str, str]:
        """The flags that a complete reset needs."""
        return without_defaults(self.written_flags)

    @property
    def program(self) -> str:
        """The path of k0s, for a shell."""
        return shlex.quote(posixpath.join(self.install_dir, "k0s"))

    def stop_commands(self) -> list[str]:
        """Return the commands that have to precede a reset of k0s."""
        return [command.format(k0s=self.program) for command in _STOP_COMMANDS[self.kind]]

    def reset_command(self, flags: Mapping[str, str]) -> str:
        """Return `k0s reset` with these flags."""
        words = (f"{flag}={shlex.quote(value)}" for flag, value in flags.items())
        return " ".join([self.program, "reset", *words])

    def stop_and_reset(self, flags: Mapping[str, str]) -> list[str]:
        """Return the clean-up commands that stop k0s, and reset it with these flags."""
        return [*self.stop_commands(), self.reset_command(flags)]


@attrs.frozen(kw_only=True)
class CleanUp:
    """How a RemoteMachine cleans up its host.

    Attributes:
        field: the name of the clean-up commands in its API version.
        commands: their value; None if k0smotron runs its own reset.
        has_job: whether a `provisionJob` installs the host. k0smotron then cleans up nothing.
        awaits_pool: whether k0smotron will replace the commands with those of a pooled host. It copies them
            together with the address.
    """

    field: str
    commands: tuple[str, ...] | None = None
    uses_sudo: bool = False
    has_job: bool = False
    awaits_pool: bool = False

    def line(self, commands: list[str]) -> str:
        """Return the line of YAML that sets these commands."""
        return f"{self.field}: {json.dumps(commands)}"


def installation_of(kind: str, spec: Mapping[str, Any]) -> Installation:
    """Read the spec of a bootstrap object."""
    if kind not in _STOP_COMMANDS:
        return _shared(Installation(kind=kind))
    return _shared(
        Installation(
            kind=kind,
            install_dir=posixpath.normpath(str(spec.get("k0sInstallDir") or "/usr/local/bin")),
            written_flags=flags_in(" ".join(texts_of(spec.get("args")))),
            found=found_folder(spec),
        )
    )


def clean_up_of(api_version: str, kind: str, spec: Mapping[str, Any]) -> CleanUp | None:
    """Read the spec of an infrastructure object; None if it is no RemoteMachine."""
    if kind != K0SMOTRON_KIND:
        return None
    field = "customCleanUpCommands" if api_version.endswith("/v1beta1") else "cleanUpCommands"
    commands = spec.get(field)
    return _shared(
        CleanUp(
            field=field,
            commands=tuple(texts_of(commands)) if isinstance(commands, list | tuple) else None,
            # For root, k0smotron leaves sudo out despite `useSudo`.
            uses_sudo=bool(spec.get("useSudo")) and (spec.get("user") or "root") != "root",
            has_job=spec.get("provisionJob") is not None,
            awaits_pool=bool(spec.get("pool")) and not spec.get("address"),
        )
    )


def _shared[T: (Installation, CleanUp)](value: T) -> T:
    """Return the first equal value, so that the cached objects of a fleet share one."""
    return cast("T", _first_equal(value))


@functools.lru_cache(maxsize=256)
def _first_equal(value: object) -> object:
    return value
