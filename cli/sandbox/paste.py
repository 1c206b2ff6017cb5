"""The commands that connect another terminal to a sandbox, from any folder."""

import shlex
from pathlib import Path

from fivespot.core.decision.observation import MachineView


def export_command(kubeconfig: Path) -> list[str]:
    """Return the parts of the command that points kubectl and `5spot` at the sandbox."""
    return [f"export KUBECONFIG={_quoted(kubeconfig)}"]


def agent_command(kubeconfig: Path, machine: MachineView) -> list[str]:
    """Return the parts of the command that runs a real node agent; empty if the machine needs no agent."""
    if machine.spec is None or not machine.spec.has_agent:
        return []
    # The default places need root, and may belong to an installed agent.
    state = kubeconfig.with_suffix(".agent")
    return [
        "5spot-agent run --from-node --poll",
        f"--node-name {machine.intent.node_name or machine.metadata.name}",
        # $KUBECONFIG may name a real cluster, where --skip-host-id-check could reclaim the wrong host.
        f"--kubeconfig {_quoted(kubeconfig)}",
        "--skip-host-id-check",
        f"--list-copy {_quoted(state / 'list')}",
        f"--socket {_quoted(state / 'socket')}",
    ]


def screen_rows(command: list[str], width: int) -> list[str]:
    """Return a command as rows of at most `width` characters, which a shell joins again.

    Each backslash is in the last column: the screen pads its rows, and a blank after a backslash would end
    the command. A part that is longer than a row is cut, because the screen cannot wrap it.
    """
    room = max(1, width - 1)
    text = command[0]
    for part in command[1:]:
        text += " "
        free = -len(text) % room
        if free <= len(part) < room:
            text += " " * free
        text += part
    *full, last = (text[start : start + room] for start in range(0, len(text), room))
    return [*(f"{row}\\" for row in full), last]


def _quoted(path: Path) -> str:
    return shlex.quote(str(path.absolute()))
