"""Collects what the host shows for the warnings of `5spot-agent check`."""

import os
from collections.abc import Mapping
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path

from fivespot.adapters.node.bus import BusError
from fivespot.adapters.node.desktop import desktop_programs, host_processes, remote_desktops
from fivespot.adapters.node.files import is_missing, read_file
from fivespot.adapters.node.logind import sessions
from fivespot.adapters.node.power import has_alarm_clock, power_supplies
from fivespot.adapters.node.procfs import Procfs
from fivespot.adapters.node.service import AGENT_UNIT_PATH, NETWORK_HOOK, has_network_manager
from fivespot.adapters.node.sleep import lid
from fivespot.adapters.node.wake_timer import has_timer
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.obstacles import AUTOSUSPEND, AUTOSUSPEND_CONFIG, Desk
from fivespot.core.agent.owner.power import Lid, is_on_battery
from fivespot.core.agent.owner.sleep import needed_sleep
from fivespot.core.agent.owner.waking import next_alarm


def read_desk(procfs: Procfs, node: NodeState | None, matches: Mapping[int, str], *, on_unlock: bool) -> Desk:
    """Collect the facts about this host's sessions, desktops and power.

    `matches` maps the pid of each running program of the owner to its entry in the program list. If logind
    is unreachable, the result has no sessions; another part of `check` reports that failure.
    """
    now = datetime.now(UTC)
    all_sessions = []
    lid_state = Lid.OPEN
    with suppress(BusError):
        all_sessions = sessions()
        lid_state = lid()
    uids_at_screen = {
        session.uid
        for session in all_sessions
        if (session.is_graphical or session.is_local) and not session.has_ended
    }
    programs, gnome_idle_times = desktop_programs(procfs, uids_at_screen)
    return Desk(
        now=now,
        node=node,
        on_unlock=on_unlock,
        sessions=all_sessions,
        programs=programs,
        gnome_idle_times=gnome_idle_times,
        running_entries=list(matches.values()),
        remote_desktops=remote_desktops(procfs, matches),
        why_sleep_is_needed=needed_sleep(lid_state, on_battery=is_on_battery(power_supplies())),
        has_alarm_clock=has_alarm_clock(),
        # A missing wake-up timer counts only if the Node asks for an alarm.
        has_timer=next_alarm(node, now) is None or has_timer(),
        autosuspend_ignores_lock=_autosuspend_ignores_lock(procfs),
        lacks_network_hook=os.path.exists(AGENT_UNIT_PATH)
        and has_network_manager()
        and is_missing(NETWORK_HOOK),
    )


def _autosuspend_ignores_lock(procfs: Procfs) -> bool:
    mentions_5spot = b"5-Spot" in (read_file(Path(AUTOSUSPEND_CONFIG)) or b"")
    return not mentions_5spot and any(host_processes(procfs, AUTOSUSPEND))
