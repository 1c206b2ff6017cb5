"""Run the owner's commands against the socket of an agent."""

import asyncio
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from click.testing import CliRunner

from fivespot.agent.main import cli
from tests.agent.running import RunningAgent
from tests.support.controlplane.waiting import wait_until

MORNING = (datetime.now(UTC) + timedelta(hours=13)).replace(microsecond=0)


def ask(command: str, socket: Path, *options: str) -> tuple[int, str]:
    done = CliRunner().invoke(cli, [command, "--socket", str(socket), *options], catch_exceptions=False)
    return done.exit_code, done.output


async def until_in_thread(condition: Callable[[], Any]) -> None:
    """Poll in a thread: the condition may block, and the event loop runs the API server."""
    await asyncio.to_thread(wait_until, condition, seconds=240, what="the agent's answer")


async def says(watching: RunningAgent, question: str, text: str) -> None:
    await until_in_thread(lambda: (said := ask(question, watching.socket))[0] == 0 and text in said[1])
