"""Name the hosts that may stop taking pods when the last release's controller is replaced by this one's.

This release reads an absent `requireAgent` as true, and `onUnlock` on a plain Node as `awayFor`, too. The
last release reports AgentReady without acting on it, so that condition shows what will happen.
"""

from collections.abc import Collection, Iterable, Iterator
from typing import Final, NamedTuple

from fivespot.core.api import reasons
from fivespot.core.api.machine_spec import IMPLIED_AWAY_FOR, ReclaimPolicy
from fivespot.core.api.machine_status import reason_of
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.node.agent_readiness import AGENT_PROBLEMS
from fivespot.core.decision.observation import MachineView
from fivespot.core.names import AGENT_PROGRAM
from fivespot.core.public.remarks import Remark, warning

_NEW_FIELD: Final = "status.lastHost"
_CHECK: Final = f"sudo {AGENT_PROGRAM} check"
_WITHOUT_HEARTBEAT: Final = (
    "set spec.reclaim.requireAgent: false, which reclaim-on-match.sh and the agent of finos/5-spot need"
)


class _Risk(NamedTuple):
    code: str
    text: str
    remedy: str


_NO_NEW_PODS: Final = _Risk(
    "UpgradeStopsPods",
    "these will take no new pods, because no agent confirms their programs and triggers",
    f"install the agent, or run `{_CHECK}` on the host; to lend without a heartbeat, {_WITHOUT_HEARTBEAT}",
)
_NEVER_AWAY: Final = _Risk(
    "UpgradeClosesNode",
    "the Nodes of these will not open again, and may be drained now, because onUnlock will need an agent "
    "that confirms the spec and reports the owner as away",
    f"install the agent, or run `{_CHECK}` on the host; to lend without a heartbeat, remove "
    f"spec.reclaim.onUnlock, and {_WITHOUT_HEARTBEAT}",
)
_AGENT_UNKNOWN: Final = _Risk(
    "UpgradeNeedsAgent",
    "these will take pods only while an agent confirms their programs and triggers, and their status does "
    "not show now whether one does",
    f"run doctor again five minutes into a loan, or `{_CHECK}` on the host; to lend without a heartbeat, "
    f"{_WITHOUT_HEARTBEAT}",
)
_LOCK_UNKNOWN: Final = _Risk(
    "UpgradeNeedsLock",
    f"the Nodes of these will open only after their desktops have been locked for {IMPLIED_AWAY_FOR.text}, "
    "and a desktop that is unlocked or reports no lock will end a running loan; the cluster does not show "
    "which desktops report their lock",
    f"lock the screen, and run `{_CHECK}` over SSH; if it warns of the lock, change the locker, or tell the "
    "owner to log out; see docs/reclaim.md#desktops-and-lockers",
)


def awaits_upgrade(missing_fields: Collection[str]) -> bool:
    """Whether the controller is an older one, judging by the fields that the installed CRD lacks.

    No object names the controller's version, but each way of upgrading replaces the CRDs along with it.
    """
    return _NEW_FIELD in missing_fields


def upgrade_warnings(machines: Iterable[MachineView]) -> list[Remark]:
    """Return a warning for each risk, which names all its machines. The last release wrote their statuses."""
    keys_by_risk: dict[_Risk, list[str]] = {
        risk: [] for risk in (_NO_NEW_PODS, _NEVER_AWAY, _AGENT_UNKNOWN, _LOCK_UNKNOWN)
    }
    for machine in sorted(machines, key=lambda each: each.metadata.key):
        for risk in _risks(machine):
            keys_by_risk[risk].append(machine.metadata.key)
    return [
        warning(risk.code, "upgrade", f"{risk.text}: {', '.join(keys)}", risk.remedy, keys)
        for risk, keys in keys_by_risk.items()
        if keys
    ]


def _risks(machine: MachineView) -> Iterator[_Risk]:
    if (spec := machine.spec) is None:
        return
    written = spec.reclaim or ReclaimPolicy()
    gains_requirement = spec.requires_agent and written.require_agent is None
    gains_away_for = spec.away_for is not None and written.away_for is None
    # With its own `awayFor`, a closed Node needs its agent already.
    opens_as_before = written.away_for is not None and not is_lent(machine.status)
    if opens_as_before or not (gains_requirement or gains_away_for):
        return
    watches = _agent_watches(machine, written)
    if watches is False:
        yield _NEVER_AWAY if gains_away_for else _NO_NEW_PODS
        return
    if watches is None:
        yield _AGENT_UNKNOWN
    if gains_away_for:
        yield _LOCK_UNKNOWN


def _agent_watches(machine: MachineView, policy: ReclaimPolicy) -> bool | None:
    """Return whether an agent confirms the spec's programs and triggers; None if the status does not tell."""
    if machine.status.observed_generation != machine.metadata.generation:
        return None
    reason = reason_of(machine.status, reasons.AGENT_READY)
    if reason == reasons.AGENT_WITHOUT_LOGIND and policy.keep_awake:
        # A failed `keepAwake` keeps no pods away, but it has the same reason as a failed `onUnlock`.
        return None if policy.on_unlock else True
    if reason in AGENT_PROBLEMS:
        return False
    return True if reason == reasons.AGENT_WATCHING else None
