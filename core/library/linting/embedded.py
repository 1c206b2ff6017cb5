"""Warnings about bootstrap and infrastructure objects that pass their schemas, but fail or harm the host.

The rules come from the sources of the providers. docs/cluster-api.md describes those of k0smotron.
"""

from collections.abc import Iterator
from typing import Final

from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.decision.spec_host import DISK_ERASED, DISK_ERASING_KINDS
from fivespot.core.library.linting.addresses import REMEDY, unusable_kind
from fivespot.core.public.remarks import Remark, warning

_HOST: Final = "spec.infrastructureSpec.spec"
_K0S: Final = ("K0sWorkerConfig", "K0sControllerConfig")
_NEED_VERSION: Final = ("KubeadmConfig", "RKE2Config", "TinkerbellMachine")
_SPELLINGS: Final = {
    kind.lower(): kind for kind in (*_K0S, *_NEED_VERSION, *DISK_ERASING_KINDS, "RemoteMachine")
}


def pitfalls(spec: ScheduledMachineSpec) -> Iterator[Remark]:
    """Yield the settings that keep the host from joining, or from returning to its owner as it was."""
    infrastructure = spec.infrastructure_spec
    # With an agent, the controller refuses the machine, and `lint` reports that.
    if infrastructure.kind in DISK_ERASING_KINDS and not spec.has_agent:
        yield warning.on_field(
            "DiskErased",
            "spec.infrastructureSpec.kind",
            infrastructure.kind,
            DISK_ERASED,
            "to keep them, use a RemoteMachine of k0smotron",
        )
    yield from _kind_pitfalls(spec)
    yield from _version_pitfalls(spec)
    # k0smotron replaces the fields of a machine from a pool with those of the PooledRemoteMachine.
    if infrastructure.kind == "RemoteMachine" and not infrastructure.spec.get("pool"):
        yield from _login_pitfalls(spec)


def _kind_pitfalls(spec: ScheduledMachineSpec) -> Iterator[Remark]:
    for part, embedded in (("bootstrap", spec.bootstrap_spec), ("infrastructure", spec.infrastructure_spec)):
        correct_spelling = _SPELLINGS.get(embedded.kind.lower(), embedded.kind)
        if correct_spelling != embedded.kind:
            effect = "the API server does not know the kind in this letter case, so the host never joins"
            yield warning.on_field(
                "KindMisspelt", f"spec.{part}Spec.kind", embedded.kind, effect, f"write {correct_spelling}"
            )


def _version_pitfalls(spec: ScheduledMachineSpec) -> Iterator[Remark]:
    bootstrap = spec.bootstrap_spec
    needing = [kind for kind in (bootstrap.kind, spec.infrastructure_spec.kind) if kind in _NEED_VERSION]
    if needing and spec.version is None:
        effect = f"without a version, {needing[0]} fails and the host never joins"
        yield warning.on_field(
            "VersionMissing",
            "spec.version",
            None,
            effect,
            "set spec.version to the Kubernetes version of the Node",
        )
    version = bootstrap.spec.get("version")
    if bootstrap.kind == "K0sWorkerConfig" and isinstance(version, str) and "-k0s." in version:
        remedy = f"write {version.replace('-k0s.', '+k0s.')}"
        effect = "k0smotron refuses this form for a worker"
        yield warning.on_field("VersionRefused", "spec.bootstrapSpec.spec.version", version, effect, remedy)


def _login_pitfalls(spec: ScheduledMachineSpec) -> Iterator[Remark]:
    host = spec.infrastructure_spec.spec
    if isinstance(address := host.get("address"), str) and (kind := unusable_kind(address)):
        effect = f"it is {kind}, so k0smotron cannot log in to the host"
        yield warning.on_field("AddressUnusable", f"{_HOST}.address", address, effect, REMEDY)
    user = host.get("user") or "root"
    if user != "root" and not host.get("useSudo"):
        yield warning.on_field(
            "SudoMissing",
            f"{_HOST}.user",
            user,
            "without sudo, only root can install the Node on Linux, so the host never joins",
            "add `useSudo: true`, and allow this user sudo without a password",
        )
    if not host.get("sshKeyRef") and not host.get("provisionJob"):
        yield warning.on_field(
            "SshKeyMissing",
            f"{_HOST}.sshKeyRef",
            None,
            "without a key, k0smotron cannot log in, so the host never joins",
            "set sshKeyRef.name to a Secret that has the private key in `value`",
        )
