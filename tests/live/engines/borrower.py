"""A borrower who types the commands of docs/engines.md, in a namespace that admits only restricted pods."""

import json
import subprocess
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from glob import glob
from pathlib import Path
from typing import Any

import attrs

from tests.docs import sections
from tests.live.engines.cluster import SERVER, Cluster
from tests.live.shipped_jobs import claim_for, edited, has_condition
from tests.support.controlplane.waiting import wait_until

_TEAM = "team"
_WORK = "time.sleep(5)"
_SCRATCH = "- {name: work, emptyDir: {}}"
Object = dict[str, Any]


@attrs.frozen
class Borrower:
    """`folder` has the borrower's copy of the example, the volume `work`, and the marks of the tasks."""

    cluster: Cluster
    engine: str
    folder: Path
    environment: dict[str, str]

    def get(self, kind: str, name: str | None = None) -> Any:
        return self.cluster.plane.get(kind, name, namespace=_TEAM)

    def type(self, *commands: str, text: str = "") -> None:
        shell = sections.bash(*commands)
        subprocess.run(shell, cwd=self.folder, env=self.environment, input=text, text=True, check=True)

    def start(self, work: str | None = None) -> None:
        """Apply the example unchanged; or with the claim `work`, and with this statement in each task."""
        (claim,) = sections.blocks("engines.md", "Persist results", "yaml")
        changes = [(_WORK, work), (_SCRATCH, claim.strip())] if work else []
        (self.folder / f"deploy/jobs/{self.engine}.yaml").write_text(edited(f"{self.engine}.yaml", *changes))
        self.type(*sections.commands("engines.md", self.engine.title()))

    def start_waiting_tasks(self) -> None:
        """Apply the example with tasks that mark each of their starts, and last until `let_finish`."""
        script = f"cd {self.folder}; echo {{index}} >>starts; until [ -e {{index}}.go ]; do sleep 0.5; done"
        # A worker that ends may signal the shell first. The task must not finish or start again then.
        self.start(f'while os.system(f"{script}"): time.sleep(60)')

    def let_finish(self, *indexes: int) -> None:
        for index in indexes:
            (self.folder / f"{index}.go").touch()

    def starts(self) -> Counter[int]:
        return Counter(map(int, (self.folder / "starts").read_text().split()))

    def results(self) -> dict[int, int]:
        files = (self.folder / "work").glob("*.result")
        return {int(file.stem.partition("-")[2]): int(file.read_text()) for file in files}

    def workers(self) -> list[Object]:
        return [
            it
            for it in self.get("pods")
            if it["metadata"].get("labels", {}).get("app") == f"{self.engine}-worker"
        ]

    def hosts_of_workers(self) -> set[str]:
        return {it["spec"].get("nodeName") for it in self.workers() if it["status"]["phase"] == "Running"}

    def logs(self, node: str = SERVER, pod: str = "") -> str:
        """Return what the pods on a Node have printed. The API server cannot reach our kubelets for that."""
        lines = []
        for file in glob(f"{self.cluster.nodes[node].folder}/pod-logs/{_TEAM}_{pod}*/*/*.log"):  # noqa: PTH207 - `Path.glob` fails if a folder vanishes
            with suppress(FileNotFoundError):
                lines += Path(file).read_text().splitlines()
        return "\n".join(line.split(" ", 3)[-1] for line in lines)

    def job_is(self, condition: str) -> bool:
        return has_condition(self.get("job", self.engine), condition)

    def tries_used(self) -> int:
        return self.get("job", self.engine)["status"].get("failed", 0)

    def until(self, what: str, done: Callable[[], object]) -> None:
        """Wait, but not if the Job has ended."""

        def done_or_ended() -> object:
            has_ended = self.job_is("Failed") or self.job_is("Complete")
            is_done = done()
            assert is_done or not has_ended, f"the Job has ended before this: {what}"
            return is_done

        wait_until(done_or_ended, seconds=300, what=what, every=0.5)


@contextmanager
def borrowing(cluster: Cluster, engine: str, kubectl: Path) -> Iterator[Borrower]:
    """Create the namespace, with the borrower as its `admin`. `kubectl` is that program's folder."""
    plane, folder = cluster.plane, cluster.shared / _TEAM
    (folder / "deploy/jobs").mkdir(parents=True)
    (folder / "work").mkdir()
    (folder / "starts").touch()
    for name in ("work", "starts"):
        (folder / name).chmod(0o777)
    plane.kubectl("create", "namespace", _TEAM)
    plane.kubectl("label", "namespace", _TEAM, "pod-security.kubernetes.io/enforce=restricted")
    plane.kubectl("create", "rolebinding", "borrower", "--clusterrole=admin", "--user=borrower", "-n", _TEAM)
    plane.kubectl("create", "-n", _TEAM, "-f", "-", input=json.dumps(claim_for(folder / "work")))
    variables = {"KUBECONFIG": str(plane.kubeconfig("borrower")), "KUBECACHEDIR": str(folder / "kubectl")}
    borrower = Borrower(cluster, engine, folder, sections.environment_with(kubectl) | variables)
    borrower.type(f"kubectl config set-context --current --namespace={_TEAM}")
    try:
        yield borrower
    finally:
        # pytest shows this after a failure.
        print(plane.kubectl("get", "events,pods", "-n", _TEAM), *map(borrower.logs, cluster.nodes))
