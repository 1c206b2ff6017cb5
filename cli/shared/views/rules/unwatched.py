"""The forecast counts no hours for a host that takes no pods because its agent does not watch.

A simulation gives each host a healthy agent, so only the stored status can tell.
"""

from collections.abc import Collection, Iterable, Iterator

import attrs

from fivespot.cli.shared.views.rules.activity import Activity
from fivespot.cli.shared.views.rules.timelines import Timeline
from fivespot.core.api import reasons
from fivespot.core.api.machine_status import reason_of
from fivespot.core.decision.lending import is_switched_off
from fivespot.core.decision.node.agent_readiness import AGENT_PROBLEMS
from fivespot.core.decision.observation import MachineView
from fivespot.core.library.history import fault_reasons, is_lost
from fivespot.core.names import AGENT_TAINT
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import count_with_noun, join_first_names


def is_unwatched(machine: MachineView) -> bool:
    """Whether the host takes no pods for lack of its agent. Between two loans, the last window decides."""
    status = machine.status
    if machine.spec is None or not machine.spec.requires_agent or is_switched_off(machine):
        return False
    reason = reason_of(status, reasons.AGENT_READY)
    if reason in AGENT_PROBLEMS:
        # A failed `keepAwake` is such a problem, too, but leaves the Node open.
        return not status.ready or any(taint.key == AGENT_TAINT for taint in status.applied_node_taints)
    if reason or status.record is None or not status.record.windows:
        return False
    last_window = status.record.windows[-1]
    return is_lost(last_window) and fault_reasons(last_window)[0] in AGENT_PROBLEMS


def without_lent_time(groups: Iterable[Timeline], unwatched: Collection[str]) -> Iterator[Timeline]:
    """Yield the timelines, with the lent time of the `unwatched` machines changed to joining.

    No timeline may have both unwatched and other machines.
    """
    for group in groups:
        if group.names and group.machines[0] in unwatched:
            periods = (
                each._replace(activity=Activity.JOINING) if each.activity is Activity.LENT else each
                for each in group.periods
            )
            yield attrs.evolve(group, periods=tuple(periods))
        else:
            yield group


def unwatched_caveats(unwatched: Collection[str]) -> tuple[Remark, ...]:
    """Return the warning that names the machines whose hours are left out; none without any."""
    if not unwatched:
        return ()
    machines = count_with_noun(len(unwatched), "machine")
    names = join_first_names(sorted(unwatched))
    text = f"the hours leave out {machines} whose node agent did not watch when last needed: {names}"
    return (warning("UnwatchedHoursLeftOut", "", text, machines=sorted(unwatched)),)
