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

from fivespot.core.k0smotron.flags import (
    KUBELET_DIR,
    FoundFolder,
    flags_in,
    flags_of_k0s,
    found_folder,
    texts_of,
    without_defaults,
)
from fivespot.core.names import K0SMOTRON_KIND

SERVICES: Final = {"K0sWorkerConfig": "k0sworker", "K0sControllerConfig": "k0scontroller"}
"""The service that each bootstrap kind of k0s installs."""

_STOP: Final = "systemctl stop {0} || rc-service {0} stop || service {0} stop"
"""For each init system that k0smotron supports. `k0s stop` would also stop a controller that is not ours."""
_INSTALL_DIR: Final = "/usr/local/bin"
_ALWAYS_SEARCHED: Final = ("/bin", "/sbin", "/usr/bin", "/usr/sbin")


@attrs.frozen(kw_only=True)
class Installation:
    """What a bootstrap object installs. For another kind than those of k0s, only `kind` has a meaning.

    Attributes:
        written_flags: the flags of the installation that matter to a reset.
        found: the folder that k0smotron hands to its own reset.
    """

    kind: str
    install_dir: str = _INSTALL_DIR
    written_flags: frozendict[str, str] = frozendict()
    found: FoundFolder | None = None

    @property
    def is_k0s(self) -> bool:
        """Whether k0smotron can stop and reset it without clean-up commands."""
        return self.kind in SERVICES

    @property
    def flags(self) -> dict[str, str]:
        """The flags that a complete reset needs."""
        return without_defaults(self.written_flags)

    @property
    def program(self) -> str:
        """The path of k0s, for a shell."""
        return shlex.quote(posixpath.join(self.install_dir, "k0s"))

    def is_on_path(self, *, with_sudo: bool) -> bool:
        """Whether a bare `k0s` is found on every host. RHEL's sudo does not search /usr/local/bin."""
        return self.install_dir in _ALWAYS_SEARCHED or (self.install_dir == _INSTALL_DIR and not with_sudo)

    def stop_commands(self) -> list[str]:
        """Return the commands that have to precede a reset of k0s."""
        stop = _STOP.format(SERVICES[self.kind])
        return [f"{self.program} etcd leave", stop] if self.kind == "K0sControllerConfig" else [stop]

    def reset_command(self, flags: Mapping[str, str]) -> str:
        """Return `k0s reset` with these flags."""
        words = (f"{flag}={shlex.quote(value)}" for flag, value in flags.items())
        return " ".join([self.program, "reset", *words])

    def stop_and_reset(self, flags: Mapping[str, str]) -> list[str]:
        """Return the clean-up commands that stop k0s, and reset it with these flags."""
        return [*self.stop_commands(), self.reset_command(flags)]

    def safe_reset(self) -> tuple[str, ...]:
        """Return the commands that the controller may write: they delete only folders of k0s."""
        return tuple(self.stop_and_reset(flags_of_k0s(self.flags)))


@attrs.frozen(kw_only=True)
class CleanUp:
    """How a RemoteMachine cleans up its host.

    Attributes:
        field: the name of the clean-up commands in its API version.
        commands: their value; None if k0smotron runs its own reset.
        has_job: whether a `provisionJob` installs the host. k0smotron then cleans up nothing.
        is_pooled: whether it has `pool`. At each reconcile, k0smotron then replaces the commands with those
            of the pooled host, and at the deletion it returns the host to the pool.
        awaits_pool: whether k0smotron has not copied them yet. It copies them together with the address.
    """

    field: str
    commands: tuple[str, ...] | None = None
    uses_sudo: bool = False
    has_job: bool = False
    is_pooled: bool = False
    awaits_pool: bool = False

    def line(self, commands: list[str]) -> str:
        """Return the line of YAML that sets these commands."""
        return f"{self.field}: {json.dumps(commands)}"


def installation_of(kind: str, spec: Mapping[str, Any]) -> Installation:
    """Read the spec of a bootstrap object."""
    if kind not in SERVICES:
        return _shared(Installation(kind=kind))
    return _shared(
        Installation(
            kind=kind,
            install_dir=posixpath.normpath(str(spec.get("k0sInstallDir") or _INSTALL_DIR)),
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
            is_pooled=bool(spec.get("pool")),
            awaits_pool=bool(spec.get("pool")) and not spec.get("address"),
        )
    )


def complete_reset(installation: Installation, clean_up: CleanUp) -> tuple[str, ...]:
    """Return the commands for a host on which k0smotron's own reset would miss k0s or its folders; else none.

    A user's own commands stay. A pooled host gets none, because k0smotron would replace them.
    """
    if not installation.is_k0s:
        return ()
    if clean_up.commands is not None or clean_up.has_job or clean_up.is_pooled:
        return ()
    passed = {KUBELET_DIR} if installation.found is not None else set()
    misses_folder = bool(flags_of_k0s(installation.flags).keys() - passed)
    misses_program = not installation.is_on_path(with_sudo=clean_up.uses_sudo)
    return installation.safe_reset() if misses_folder or misses_program else ()


def _shared[T: (Installation, CleanUp)](value: T) -> T:
    """Return the first equal value, so that the cached objects of a fleet share one."""
    return cast("T", _first_equal(value))


@functools.lru_cache(maxsize=256)
def _first_equal(value: object) -> object:
    return value
