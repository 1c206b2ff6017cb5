"""The time from an unlock to the stored request, and the agent at rest. Needs root and a server."""

import functools
import time
from contextlib import closing
from pathlib import Path

from jeepney import DBusAddress, new_method_call
from jeepney.io.blocking import open_dbus_connection

from fivespot.agent.kube.access import find_access
from fivespot.agent.kube.client import NodeClient
from fivespot.core.names import AGENT_LABEL
from tests.adapters.node.started import unique
from tests.agent.nodes import ANNOTATIONS
from tests.agent.running import agent
from tests.bench.agent_measures import at, at_rest, shown
from tests.live.own_node import kubelet, register
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.desktop import Desktop
from tests.support.nodeagent.systemd_host import SystemdHost


def test_unlock_to_stored_request(
    control_plane: ControlPlane, agent_file: Path, start_systemd: type[SystemdHost], tmp_path: Path
) -> None:
    """The targets: 100 ms from the desktop's call to the stored request, 30 MB, and 0.2 % of a core."""
    name, config, stored = unique(), tmp_path / "reclaim.toml", []
    register(control_plane, name)
    control_plane.kubectl("label", "node", name, f"{AGENT_LABEL}=enabled")
    config.write_text(f'match_commands = ["{name}"]\non_unlock = true\n')
    admin = NodeClient(name, functools.partial(find_access, str(control_plane.admin_kubeconfig)))
    options = ("--kubeconfig", kubelet(control_plane, name), "--node-name", name)
    with start_systemd() as host, closing(admin):
        desktop = Desktop(host)
        session = DBusAddress(desktop.log_in(), "org.freedesktop.login1", "org.freedesktop.login1.Session")
        inside = (*desktop.bus, "chrt", "--fifo", "1")
        with (
            agent(config, *options, inside=inside, program=(agent_file,), dry=False) as watching,
            open_dbus_connection(desktop.address) as bus,
        ):
            watching.expect("watching logind")
            for _ in range(100):
                bus.send_and_get_reply(new_method_call(session, "SetLockedHint", "b", (True,)))
                time.sleep(0.15)
                begun = time.time()
                bus.send_and_get_reply(new_method_call(session, "SetLockedHint", "b", (False,)))
                stored.append(at(watching.expect("requested the machine back")) - begun)
                admin.patch({"metadata": {"annotations": dict.fromkeys(ANNOTATIONS)}})
            rest = at_rest(watching.process.pid)
    print(f"\n{rest}; unlock to stored  {shown(stored)}")
