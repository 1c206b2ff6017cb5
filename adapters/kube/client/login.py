"""Runs the exec plugin of a kubeconfig. It has no time limit: a person may be logging in.

The plugin gets our standard error. It stays in our process group, because only that may read the terminal.
"""

import asyncio
import contextlib
import logging
import os
import signal
from collections import defaultdict
from pathlib import Path
from typing import Final

from fivespot.adapters.kube.client.config.plugin import Issued, Plugin

_LOG: Final = logging.getLogger(__name__)
_SLOW_SECONDS: Final = 1.0
_WARNING_INTERVAL: Final = 60.0


async def run_plugin(plugin: Plugin) -> Issued:
    """Return the credentials that the plugin prints, or raise NoCluster. A cancellation ends the plugin."""
    try:
        process = await asyncio.create_subprocess_exec(
            *plugin.command,
            env=plugin.environment(),
            stdin=None if plugin.interactive() else asyncio.subprocess.DEVNULL,
            stdout=asyncio.subprocess.PIPE,
        )
    except OSError as error:
        raise plugin.not_started_error(error) from error
    reminders = asyncio.create_task(_log_wait(plugin))
    try:
        output, _ = await process.communicate()
    except asyncio.CancelledError:
        if process.returncode is None:
            _kill_with_descendants(process)
        # A pipe that outlasts the event loop causes a traceback.
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(process.communicate(), 1)
        raise
    finally:
        reminders.cancel()
    return plugin.parse_credentials(await process.wait(), output)


async def _log_wait(plugin: Plugin) -> None:
    # The arguments may contain a secret.
    waiting = f"waiting for the kubeconfig's exec plugin {plugin.command[0]}"
    await asyncio.sleep(_SLOW_SECONDS)
    # A command would print a warning into the plugin's prompt.
    _LOG.info("%s", waiting)
    while True:
        await asyncio.sleep(_WARNING_INTERVAL)
        _LOG.warning("still %s; finish the login, or restart 5spot if the plugin hangs", waiting)


def _kill_with_descendants(process: asyncio.subprocess.Process) -> None:
    """A wrapper script's child would keep the login's port. Without /proc, this kills only the plugin."""
    children = _children_in_our_group()
    with contextlib.suppress(ProcessLookupError):
        process.kill()
    descendants = children.pop(process.pid, [])
    while descendants:
        pid = descendants.pop()
        descendants += children.pop(pid, [])
        with contextlib.suppress(OSError):
            os.kill(pid, signal.SIGTERM)


def _children_in_our_group() -> dict[int, list[int]]:
    """Return process ids by their parent's. Like Ctrl-C, this spares a browser that has detached itself."""
    children = defaultdict(list)
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, ValueError):
            _state, parent, group, *_ = (folder / "stat").read_bytes().rpartition(b")")[2].split()
            if int(group) == os.getpgrp():
                children[int(parent)].append(int(folder.name))
    return children
