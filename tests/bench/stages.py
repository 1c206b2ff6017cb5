"""What a controller uses during one stage of a benchmark: memory, connections, requests and time."""

import json
import threading
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import attrs

from tests.bench.fleets import Running

_SAMPLE_SECONDS = 0.2


@attrs.define
class Audit:
    """An API server's audit log of one user. It is read once, and not kept: a night has millions of lines."""

    folder: Path
    user: str
    _read: int = 0

    def server_flags(self) -> list[str]:
        rules = [{"level": "Metadata", "users": [self.user]}]
        policy = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"]}
        (path := self.folder / "audit-policy.json").write_text(json.dumps(policy | {"rules": rules}))
        return [f"--audit-policy-file={path}", f"--audit-log-path={self.folder / 'audit.log'}"]

    def new_requests(self) -> Counter[tuple[str, str]]:
        """Count the requests since the last call by verb and resource. A watch counts when it begins."""
        found: Counter[tuple[str, str]] = Counter()
        with (self.folder / "audit.log").open("rb") as log:
            log.seek(self._read)
            for line in log:
                if not line.endswith(b"\n"):
                    break
                self._read += len(line)
                event = json.loads(line)
                if (event["verb"] == "watch") == (event["stage"] == "ResponseStarted"):
                    about = event.get("objectRef", {})
                    resource = "/".join(about[key] for key in ("resource", "subresource") if key in about)
                    refused = " (forbidden)" if event["responseStatus"]["code"] == 403 else ""
                    found[event["verb"], f"{resource or 'discovery'}{refused}"] += 1
        return found


@contextmanager
def stage(name: str, running: Running, audit: Audit) -> Iterator[None]:
    """Print what the controller uses during the block. The peak of memory is that since its start."""
    begun, cpu = time.monotonic(), running.cpu()
    with _most_connections(running.pid) as samples:
        yield
    took, used = time.monotonic() - begun, running.cpu() - cpu
    requests = audit.new_requests()
    print(
        f"{name}: {running.memory_text()}; at most {max(samples)} connections; {requests.total()} requests; "
        f"CPU {used:.1f} s in {took:.1f} s, {used / took:.2%} of a core"
    )
    for verb in sorted({verb for verb, _ in requests}):
        counts = {resource: count for (its, resource), count in requests.most_common() if its == verb}
        parts = ", ".join(f"{count} {resource}" for resource, count in counts.items())
        print(f"    {verb} {sum(counts.values())}: {parts}", flush=True)


@contextmanager
def _most_connections(pid: int) -> Iterator[list[int]]:
    """Yield a list that gets the number of connections whenever the process has more open files than ever."""
    samples = [_connections(pid)]
    ended = threading.Event()

    def sample() -> None:
        most_files = 0
        while not ended.wait(_SAMPLE_SECONDS):
            if (files := sum(1 for _ in Path(f"/proc/{pid}/fd").iterdir())) > most_files:
                most_files = files
                samples.append(_connections(pid))

    thread = threading.Thread(target=sample)
    thread.start()
    try:
        yield samples
    finally:
        ended.set()
        thread.join()
        samples.append(_connections(pid))


def _connections(pid: int) -> int:
    """Count the established TCP connections of a process."""
    files = set()
    for path in Path(f"/proc/{pid}/fd").iterdir():
        with suppress(FileNotFoundError):
            files.add(path.readlink().name)
    rows = map(str.split, Path(f"/proc/{pid}/net/tcp").read_text().splitlines()[1:])
    return len(files & {f"socket:[{row[9]}]" for row in rows if row[3] == "01"})
