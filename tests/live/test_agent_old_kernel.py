"""The netlink detectors on a real kernel from before Linux 5.15."""

import shutil
import subprocess
import zipfile
from io import BytesIO
from pathlib import Path

import pyroute2
import pytest

from fivespot.adapters.node import pyroute2_connector
from fivespot.agent.packaging.archive import build
from tests.support.guest.old_kernel import run_script

# The first match shows that the first scan is over. No scan counts a zombie, so the second needs an event.
SCRIPT = """
cd /agent
uname -r
echo 'programs = ["earlier", "later"]' >list.toml
cp /usr/bin/sleep earlier
cp /usr/bin/true later
./earlier 900 &
agent() {
  exec python3 -c 'from fivespot.agent.main import main; main()' run --dry-run --config list.toml "$@"
}
await() { for _ in $(seq 120); do grep -q "$1\\|Error" log && break; sleep 1; done; }
for detector in auto netlink pyroute2; do
  echo "== $detector"
  : >log
  agent --detector $detector 2>log &
  pid=$!
  await "earlier runs"
  kill -STOP $pid
  sh -c './later & exec sleep 900' &
  until pgrep --parent $! --runstates Z; do sleep 1; done
  kill -CONT $pid
  await "later runs"
  kill $pid
  cat log
done
mkdir other
unshare --pid --fork mount -t proc proc other
for detector in netlink pyroute2; do
  echo "== $detector with other pids"
  (agent --once --detector $detector --proc-root other)
done
"""


@pytest.mark.ci(0)
def test_netlink_works_on_linux_5_10(old_kernel: Path, debian_13: Path, tmp_path: Path) -> None:
    root = tmp_path / "root"
    subprocess.run(["cp", "--archive", debian_13, root], check=True)
    with zipfile.ZipFile(BytesIO(build())) as archive:
        archive.extractall(root / "agent")
    shutil.copy(pyroute2_connector.__file__, root / "agent/fivespot/adapters/node")
    shutil.copytree(Path(pyroute2.__file__).parent, root / "agent/pyroute2")
    subprocess.run(["chroot", root, "python3", "-m", "compileall", "-q", "/agent"], check=True)
    output = run_script(old_kernel, root, SCRIPT)
    print(output)
    version, *parts = output.split("== ")
    logs = dict(part.split("\n", 1) for part in parts)
    assert "5.10." in version
    assert "detector netlink" in logs["auto"]
    for detector in ("netlink", "pyroute2"):
        assert f"detector {detector}" in logs[detector]
        assert "later runs" in logs[detector]
        assert "have other pids" in logs[f"{detector} with other pids"]
