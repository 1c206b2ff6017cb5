"""The README's emergency reclaim, with the real sandbox and the real agent.

`java` gets a unique name, in the manifest and in the commands, and so does `idea`: both may run on this
computer.
"""

import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest

from tests.adapters.node.started import unique
from tests.cli.running import ROOT, lines, one_line
from tests.docs import sections
from tests.support.controlplane.waiting import wait_until

SECTION = ("../README.md", "Emergency reclaim")
MANIFEST = "deploy/quickstart.yaml"

pytestmark = [pytest.mark.slow, pytest.mark.skipif(sys.platform != "linux", reason="the agent needs Linux")]


@contextmanager
def typed(command: str, clone: Path) -> Iterator[Path]:
    """Run a command during the block, and yield the file with its output."""
    log = clone.parent / unique()
    with log.open("w") as output:
        process = subprocess.Popen(
            sections.bash(command),
            cwd=clone,
            env=sections.environment_with(clone.parent) | {"FIVESPOT_LOG_FORMAT": "text"},
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
        )
    try:
        yield log
    finally:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGTERM)
        process.wait(timeout=240)
        sys.stdout.write(f"$ {command}\n{log.read_text()}")


def await_output(log: Path, pattern: str) -> None:
    wait_until(lambda: re.search(pattern, log.read_text()), seconds=60, what=f"the output has {pattern}")


@pytest.mark.ci(1)
@pytest.mark.parametrize("program", ["script", "jdk"])
def test_program_of_the_reader_reclaims_the_host(program: str, tmp_path: Path) -> None:
    name = unique()
    text = sections.section(*SECTION)
    commands = "\n".join(sections.commands(*SECTION))
    run_agent = one_line(commands, "5spot-agent run")
    (shown,) = sections.blocks(*SECTION, "text")
    if program == "script":
        (run_java,) = re.findall("`([^`]*sh java)`", text)
    else:
        run_java = one_line(commands, "java")
        (tmp_path / name).symlink_to(shutil.which("java") or pytest.skip("this computer has no Java"))
    # A starved agent may not poll for minutes.
    run_java = re.sub(r"sleep \d+", "sleep 1000", run_java).replace("java", name)
    clone = tmp_path / "clone"
    (clone / MANIFEST).parent.mkdir(parents=True)
    manifest = (ROOT / MANIFEST).read_text().replace("java", name).replace("idea", unique())
    (clone / MANIFEST).write_text(manifest)

    with typed(one_line(commands, "5spot sandbox"), clone) as sandbox:
        await_output(sandbox, "  Active  ")
        printed = sandbox.read_text().replace(f"{clone}/", "")
        assert shlex.split(one_line(printed, "5spot-agent run")) == shlex.split(run_agent)
        with typed(run_agent, clone) as agent:
            await_output(agent, "configuration: ok")
            assert lines(agent.read_text(), " error ") == []
            with typed(run_java, clone):
                await_output(agent, re.escape(shown.strip().replace("java", name)).replace("…", ".*"))
                phases = re.findall(r"`([A-Z]\w+)`", one_line(text, "the phase goes"))
                await_output(sandbox, "(?s)" + ".*".join(f"  {phase}  " for phase in phases))
                created = {path.name.replace(name, "java") for path in clone.iterdir()} - {"deploy"}

    assert created <= {line.strip("/") for line in (ROOT / ".gitignore").read_text().splitlines()}
