"""Chooses the detector, which reports the programs that start: the process connector, or else polling."""

import enum
from importlib.util import find_spec
from typing import TYPE_CHECKING

import attrs

from fivespot.adapters.extras import how_to_install
from fivespot.adapters.node.errors import DetectorUnavailable
from fivespot.adapters.node.polling import Polling
from fivespot.adapters.node.proc_connector import open_netlink
from fivespot.adapters.node.procfs import Procfs

if TYPE_CHECKING:
    from fivespot.core.ports import ExecSource


class Choice(enum.StrEnum):
    """A value of `--detector`."""

    AUTO = "auto"
    NETLINK = "netlink"
    PYROUTE2 = "pyroute2"
    POLL = "poll"


@attrs.frozen
class Detector:
    """A detector that works, and the `reason` why it was chosen. Its `name` is never `auto`."""

    name: Choice
    reason: str
    source: "ExecSource"


def open_detector(choice: Choice, procfs: Procfs, poll_interval: float) -> Detector:
    """Open a detector, or raise DetectorUnavailable. `poll_interval` is in seconds."""
    reason = f"--detector {choice}"
    if choice is Choice.AUTO:
        try:
            return Detector(Choice.NETLINK, "the kernel announces programs", open_netlink(procfs.own_pid()))
        except DetectorUnavailable as error:
            reason = str(error)
    if choice is Choice.NETLINK:
        return Detector(choice, reason, open_netlink(procfs.own_pid()))
    if choice is Choice.PYROUTE2:
        if find_spec("pyroute2") is None:
            raise DetectorUnavailable(
                f"pyroute2 is not installed; use --detector netlink, or {how_to_install('agent')}"
            )
        # Imported only here: the single-file agent has no pyroute2, and the package takes memory once loaded.
        from fivespot.adapters.node.pyroute2_connector import open_pyroute2  # noqa: PLC0415

        return Detector(choice, reason, open_pyroute2(procfs.own_pid()))
    return Detector(Choice.POLL, reason, Polling(procfs, poll_interval))
