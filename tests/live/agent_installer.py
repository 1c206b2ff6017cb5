"""Install the agent on a host with systemd, and wait for its log."""

import re
import subprocess
from pathlib import Path

import attrs

from fivespot.adapters.node.service import CONFIG_PATH, UNIT_NAME
from tests.support.controlplane.waiting import wait_until
from tests.support.nodeagent.systemd_host import SystemdHost


@attrs.frozen
class Installer:
    """Runs the agent's single file as a pod on the host would."""

    agent: Path
    host: SystemdHost
    folder: Path

    def __call__(
        self, command: str, *options: str, inside: tuple[str, ...] = ()
    ) -> subprocess.CompletedProcess[str]:
        whole = [*self.host.beside, *inside, self.agent, command, "--host-root", self.host.root, *options]
        return subprocess.run(whole, capture_output=True, text=True, check=False)

    def install(self, program: str, *options: str, killed_at: str = "") -> int:
        config = self.folder / "reclaim.toml"
        config.write_text(f'match_commands = ["{program}"]\n')
        return self._run("install", killed_at, "--config", str(config), *options)

    def uninstall(self, killed_at: str = "") -> int:
        return self._run("uninstall", killed_at)

    def _run(self, command: str, killed_at: str, *options: str) -> int:
        """Run a command. `killed_at` kills it at a system call, for example `rename:signal=KILL:when=2`."""
        killing = (
            ("strace", "--quiet=all", "--output=/dev/null", f"--inject={killed_at}") if killed_at else ()
        )
        return self(command, *options, inside=killing).returncode

    def is_armed(self, program: str) -> None:
        """Check that the service is enabled, active, and configured for this program."""
        assert self.host.run("systemctl", "is-enabled", UNIT_NAME) == "enabled\n"
        assert self.host.run("systemctl", "is-active", UNIT_NAME) == "active\n"
        assert program in (self.host.root / CONFIG_PATH.relative_to("/")).read_text()


def await_log(host: SystemdHost, pattern: str) -> None:
    """Wait for a line of the agent that runs now."""
    journal = ("journalctl", f"_PID={host.agent_pid()}")
    wait_until(lambda: re.search(pattern, host.run(*journal)), seconds=120, what=pattern, every=0.5)
