"""Find entries of `killIfCommands` that match services of the system, which never end."""

import re
from typing import Final

from fivespot.core.agent.config.patterns import read_entry
from fivespot.core.public.remarks import Remark, note

_SERVICES: Final = {
    r"(?:/usr/bin/)?python3(?:\.\d+)?": "services in Python, such as unattended-upgrades and firewalld,",
    r"systemd|sshd|crond?|dbus-daemon|dockerd": "the services of this name,",
    r"containerd|kubelet|k0s|k3s": "the services of Kubernetes,",
}


def service_note(entry: str) -> Remark | None:
    """Return a note if an entry of `killIfCommands` also matches common system services."""
    pattern = read_entry(entry)
    text = pattern.text.lower() if pattern.ignore_case or not pattern.in_command_line else pattern.text
    for name_regex, services in _SERVICES.items():
        if not pattern.is_exception and re.fullmatch(name_regex, text):
            text = (
                f"this also matches {services} which run all day on many hosts, and such a host is always "
                "taken back"
            )
            remedy = "name the owner's script or program, and try it with `5spot-agent match --program NAME`"
            return note("EntryMatchesService", "", text, remedy)
    return None
