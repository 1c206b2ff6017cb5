"""The texts of the agent's systemd units. deploy/node-agent has copies for an installation by hand."""

import json
from typing import Final

PROGRAM: Final = "/usr/local/bin/5spot-agent"
REMOVED: Final = 3
"""The exit code of an agent that is no longer wanted on its host."""

_AGENT: Final = """\
# Written by `5spot-agent install`. `5spot-agent uninstall` removes it.
[Unit]
Description=5-Spot node agent: requests this machine back when its owner starts a program
StartLimitIntervalSec=0

[Service]
Type=exec
# If these are empty, the agent finds the kubelet's kubeconfig, and takes the name from its certificate.
Environment={kubeconfig} {node_name}
ExecStart={program} run --log-format text{options}
Restart=on-failure
RestartSec=5
KillMode=control-group
# For the socket of `5spot-agent status` and `request`.
RuntimeDirectory=5spot

# With --while-labelled, the agent ends with this code when the host has left its cluster, or is to have no agent.
SuccessExitStatus={removed}
RestartPreventExitStatus={removed}
ExecStopPost=+/bin/sh -c 'test "$$EXIT_STATUS" != {removed} || exec systemd-run --collect --no-block {program} uninstall'

# With every core busy, a normal priority misses some programs that run for a millisecond. Some kernels refuse the
# real-time priority in a service; then the nice value has to do.
Nice=-10
ExecStartPost=-+chrt --all-tasks --fifo --pid 1 $MAINPID

CapabilityBoundingSet=CAP_NET_ADMIN CAP_SYS_PTRACE
NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=yes
PrivateTmp=yes
PrivateDevices=yes
ProtectClock=yes
ProtectControlGroups=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_NETLINK AF_UNIX
RestrictNamespaces=yes
RestrictSUIDSGID=yes
LockPersonality=yes
MemoryDenyWriteExecute=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service

[Install]
WantedBy=multi-user.target
"""

OWNER_FIRST: Final = f"""\
# Written by `5spot-agent install --owner-first`. `5spot-agent uninstall` removes it.
[Unit]
Description=5-Spot: gives the owner's processes precedence over pods
# An agent of 0.1.0 deletes the program, but not this unit.
ConditionPathExists={PROGRAM}
StartLimitIntervalSec=0

[Service]
Type=exec
ExecStart={PROGRAM} owner-first
# The program restores the weights itself, unless it is killed.
ExecStopPost={PROGRAM} owner-first --restore
Restart=always
RestartSec=1
# An agent of 0.1.0 does not know the command.
RestartPreventExitStatus=2
RuntimeDirectory=5spot-owner-first
# After a failed restore, the next run needs the original weights.
RuntimeDirectoryPreserve=yes

CapabilityBoundingSet=
NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=yes
PrivateDevices=yes
RestrictAddressFamilies=AF_UNIX
RestrictNamespaces=yes
LockPersonality=yes
MemoryDenyWriteExecute=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service

[Install]
WantedBy=multi-user.target
"""


def agent_unit(*, kubeconfig: str = "", node_name: str = "", leaves_with: str = "") -> str:
    """Return the unit of the agent.

    Args:
        kubeconfig: its path; empty lets the agent find it at each join.
        node_name: empty lets the agent find it at each join.
        leaves_with: a file. The service removes itself when this file, its Node or the Node's label is gone. Without a
            file, the service waits for the next join.
    """
    file = _quoted(leaves_with).replace("$", "$$")
    return _AGENT.format(
        program=PROGRAM,
        kubeconfig=_quoted(f"KUBECONFIG={kubeconfig}"),
        node_name=_quoted(f"NODE_NAME={node_name}"),
        options=f" --while-labelled --while-exists {file}" if leaves_with else "",
        removed=REMOVED,
    )


def is_by_hand(unit: str) -> bool:
    """Whether a unit runs this agent, and is not from the DaemonSet. The unit of finos/5-spot runs another program."""
    settings = "\n".join(line for line in unit.splitlines() if not line.startswith("#"))
    return "5spot-agent run" in settings and "--while-labelled" not in settings


def is_old_by_hand(unit: str) -> bool:
    """Whether a unit is from an installation by hand of 0.1.0, which passed --while-exists although the user did not ask for it."""
    return f"ExecStart={PROGRAM} run --log-format text --while-exists ${{KUBECONFIG}}" in unit.splitlines()


def _quoted(word: str) -> str:
    """Return one word of a unit file. systemd knows the escapes of JSON, and expands % (systemd.syntax(7))."""
    return json.dumps(word, ensure_ascii=False).replace("%", "%%")
