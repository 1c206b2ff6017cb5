"""Asks the installed service how it is, for `check` and `install`."""

import json
import time
from contextlib import suppress
from pathlib import Path
from typing import Final

from fivespot.adapters.node import local_socket
from fivespot.adapters.node.local_socket import SOCKET
from fivespot.adapters.node.service import UNIT_NAME
from fivespot.adapters.node.systemd import systemctl
from fivespot.agent.daemon.answers import STATUS
from fivespot.core.agent.install.service_health import ServiceHealth, ServiceState, health_in
from fivespot.core.agent.install.units import options_in

_PAUSE: Final = 0.5
"""Seconds between two questions."""


def ask_service(unit: str, seconds: float, *, node_exists: bool = False) -> ServiceHealth:
    """Return the health of the service with this unit. A fault counts once two answers in a row have it.

    While the service starts or waits for the API server, ask again for `seconds`.
    """
    socket = Path((options_in(unit) or {}).get("socket") or SOCKET)
    deadline = time.monotonic() + seconds
    previous = None
    while True:
        unit_state = ""
        try:
            _, lines = json.loads(local_socket.ask(socket, STATUS, seconds))
            health = health_in(lines, node_exists=node_exists)
        except TimeoutError:
            return ServiceHealth(ServiceState.IMPAIRED, f"it has not answered within {seconds:g} seconds")
        except (OSError, ValueError) as error:
            unit_state = _unit_state()
            is_running = unit_state == "running"
            health = (
                ServiceHealth(ServiceState.NO_SOCKET, f"{socket}: {error}")
                if is_running
                else ServiceHealth(ServiceState.STOPPED)
            )
        is_pending = health.is_pending or unit_state.startswith("start")
        if health.is_normal or (health.state is previous and not is_pending) or time.monotonic() >= deadline:
            return health
        previous = health.state
        time.sleep(_PAUSE)


def _unit_state() -> str:
    with suppress(OSError):  # there is no systemctl
        return systemctl("show", "--value", "--property=SubState", UNIT_NAME, may_fail=True).strip()
    return ""
