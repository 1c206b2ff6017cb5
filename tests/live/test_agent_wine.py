"""The real agent notices a game under the real Wine. The game is a copy of Wine's own cmd.exe."""

import json
import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import psutil
import pytest

from tests.adapters.node.started import running
from tests.agent.running import AGENT, agent
from tests.support.controlplane.waiting import wait_until

pytestmark = [
    pytest.mark.ci(0),
    pytest.mark.skipif(os.getuid() != 0 or not shutil.which("wine"), reason="needs root and Wine"),
]

GAME = "Moon Farm Deluxe.exe"
AS_SERVICE = ("setpriv", "--bounding-set=-all,+net_admin,+sys_ptrace")
STARTS = {
    "unix": [f"{{home}}/games/{GAME}"],
    "relative": [f"games/{GAME}"],
    "drive-z": ["start", "/b", "/wait", "/unix", f"{{home}}/games/{GAME}"],
    "link": ["G:\\moon farm deluxe-link.exe"],
    "other-drive": ["cmd", "/c", f"G:\\{GAME.lower()}"],
}


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    folder = tmp_path_factory.mktemp("wine")
    subprocess.run(["wineboot", "--init"], env=environment(folder), check=True)
    (folder / "games").mkdir()
    shutil.copy(folder / "prefix/drive_c/windows/system32/cmd.exe", folder / "games" / GAME)
    (folder / "games/moon farm deluxe-link.exe").symlink_to(GAME)
    (folder / "library").symlink_to("games")
    (folder / "prefix/dosdevices/g:").symlink_to(folder / "games")
    yield folder
    shutil.rmtree(folder)  # 700 MB


def environment(home: Path) -> dict[str, str]:
    return {"PATH": os.environ["PATH"], "HOME": str(home), "WINEPREFIX": f"{home}/prefix"}


@pytest.mark.parametrize("entry", ["{home}/library/", f"exact:{GAME}"], ids=["folder", "name"])
@pytest.mark.parametrize("start", STARTS)
def test_game_is_noticed_however_it_starts(home: Path, start: str, entry: str) -> None:
    # The launchers have the game's path in their arguments, and would match before the game.
    entries = [entry.format(home=home), "except:exact:start", "except:exact:cmd"]
    (home / "list.toml").write_text(f"programs = {entries}")
    command = ["wine", *(word.format(home=home) for word in STARTS[start])]
    with agent(home / "list.toml", inside=AS_SERVICE) as watching:
        watching.expect("detector netlink")
        try:
            with running(command, cwd=home, env=environment(home)):
                # Debian's `wine` is a script, which may match before it becomes the game.
                game = psutil.Process(watching.expect(" runs")["pid"])
                wait_until(lambda: GAME.lower().startswith(game.name().lower()), seconds=60, what="the game")
                shown = subprocess.check_output(
                    [*AS_SERVICE, AGENT, "match", "--program", entries[0], "-o", "json"]
                )
                assert game.pid in [it["pid"] for it in json.loads(shown)["fires"]]
        finally:
            for option in ("--kill", "--wait"):  # only the processes of this prefix
                subprocess.run(["wineserver", option], env=environment(home), check=False)
