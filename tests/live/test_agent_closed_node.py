"""The agent of a plain Node, with a real API server and the agent's admission policy."""

import json
from datetime import UTC, datetime
from pathlib import Path

from fivespot.core.names import AGENT_HEARTBEAT, AGENT_LABEL, CLOSED_TAINT, LENT_SINCE
from fivespot.core.times.instant import format_instant
from tests.adapters.node.started import program, running, unique
from tests.agent.asking import ask
from tests.agent.running import agent, command
from tests.live import product
from tests.live.node_patches import REQUEST, agent_on, refused
from tests.live.own_node import register, requested, stored
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until


def test_pod_agent_rests_by_day_and_answers_each_loan(
    start_control_plane: StartControlPlane, tmp_path: Path
) -> None:
    name, config = unique(), tmp_path / "reclaim.toml"
    config.write_text(f'match_commands = ["{name}"]\n')
    (tmp_path / "bin").mkdir()
    game = [program(tmp_path / "bin", name), "600"]
    with start_control_plane() as plane:
        product.install_node_agent(plane, "node-agent-pod")
        register(plane, name)
        plane.kubectl("taint", "node", name, f"{CLOSED_TAINT}:NoSchedule")
        plane.kubectl("label", "node", name, f"{AGENT_LABEL}=enabled")
        wait_until(
            lambda: refused(plane, name, REQUEST, plane.admin_kubeconfig, "--dry-run=server"),
            seconds=120,
            what="the policy is in force",
        )
        options = ("--kubeconfig", agent_on(plane, name, tmp_path), "--node-name", name)

        def annotate(since: str | None) -> None:
            patch = {"metadata": {"annotations": {LENT_SINCE: since, AGENT_HEARTBEAT: None}}}
            plane.kubectl("patch", "node", name, "--type=merge", "-p", json.dumps(patch))

        with agent(config, *options, dry=False) as watching:

            def says(text: str) -> None:
                wait_until(lambda: text in ask("status", watching.socket)[1], seconds=240, what=text)

            says("This machine is not lent")
            annotate(format_instant(datetime.now(UTC)))
            says("This machine is lent")
            wait_until(
                lambda: AGENT_HEARTBEAT in stored(plane, name)["annotations"], seconds=240, what="the scan"
            )
            annotate(None)
            with running(game):
                checked = command("check", "--config", config, *options)
                assert checked.returncode == 0, checked.stdout
                assert "this machine is not lent" in checked.stdout
                assert "back when a loan begins" in checked.stdout
                says("This machine is not lent")
                assert requested(plane, name) is None
                annotate(format_instant(datetime.now(UTC)))
                says(f"(process-match: {name}) is unanswered")
            assert AGENT_HEARTBEAT not in stored(plane, name)["annotations"]
