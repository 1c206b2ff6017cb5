"""What the settings of a host mean for its pods at a suspend or a shutdown, for `5spot-agent check`."""

import re
from collections.abc import Iterable, Iterator
from typing import Final

import attrs

from fivespot.core.agent.state import STOP_DELAY

STOP_DELAY_VARIABLE: Final = "FIVESPOT_STOP_DELAY"
_REBOOT_USES_LOGIND_SINCE: Final = 251
"""The version of systemd that fixed https://github.com/systemd/systemd/issues/22058."""
_PAGE: Final = "see docs/plain-nodes.md#a-suspend-or-a-reboot-during-a-loan"


@attrs.frozen(kw_only=True)
class StopSettings:
    """The settings of systemd, logind and the agent's service. None is unknown.

    Attributes:
        stop_delay: the seconds for which the agent delays a stop at most.
        logind_limit: the seconds of logind's InhibitDelayMaxSec.
    """

    systemd_version: int | None = None
    stop_delay: float = STOP_DELAY
    logind_limit: float | None = None


def major_version(text: str) -> int | None:
    """Return the first number in a version of systemd, such as `249.11-0ubuntu3`; None without one."""
    number = re.search(r"\d+", text)
    return int(number[0]) if number else None


def stop_delay_in(environment: Iterable[str]) -> float:
    """Return the delay that these `NAME=VALUE` assignments give the agent; the default if it is no number."""
    values = dict(assignment.partition("=")[::2] for assignment in environment)
    try:
        return float(values[STOP_DELAY_VARIABLE])
    except (KeyError, ValueError):
        return STOP_DELAY


def stop_warnings(settings: StopSettings) -> Iterator[str]:
    """Yield a warning for each setting with which a stop ends no pod, or which does less than it seems to."""
    version = settings.systemd_version
    if version is not None and version < _REBOOT_USES_LOGIND_SINCE:
        yield (
            f"with systemd {version}, root's `reboot`, `poweroff` and `shutdown now` bypass logind, so the "
            "pods are not ended first; use `systemctl reboot` and `systemctl poweroff`"
        )
    if settings.stop_delay > STOP_DELAY:
        yield (
            f"{STOP_DELAY_VARIABLE}={settings.stop_delay:g} only waits longer for a slow controller, API "
            "server or kubelet, and the pods still get a grace period of one second; if they need more, "
            f"drain the host before a reboot; {_PAGE}"
        )
    if settings.logind_limit is not None and settings.logind_limit < settings.stop_delay:
        yield (
            f"logind's InhibitDelayMaxSec={settings.logind_limit:g} cuts short the agent's wait of "
            f"{settings.stop_delay:g} s for the end of the pods; raise it in logind.conf"
        )
