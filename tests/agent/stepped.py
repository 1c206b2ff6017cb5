"""The real daemon in the process of a test, which performs its queues and moves its clocks."""

import functools
import io
import os
import shutil
from collections import deque
from concurrent.futures import ThreadPoolExecutor, wait
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace

import attrs

from fivespot.adapters.node.detector import Choice
from fivespot.adapters.node.loan_file import LoanFile
from fivespot.adapters.node.local_socket import Caller
from fivespot.adapters.node.processor_time import processor_times
from fivespot.adapters.node.procfs import Procfs
from fivespot.adapters.node.waiting import WaitingFile
from fivespot.agent.daemon.answers import Answers
from fivespot.agent.daemon.effects.files import StateFiles
from fivespot.agent.daemon.wiring import Daemon, Surroundings
from fivespot.agent.kube.access import find_access
from fivespot.agent.kube.client import NodeClient
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.actions import Exit, ReleaseLock, SetDelayLock
from fivespot.core.agent.events import Event, KeepRequested, Matched, NodeMissing, NodeRead, StatusAsked, Tick
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.authors import Asker
from fivespot.core.agent.owner.status import Loan
from fivespot.core.agent.rules.requests import expects_request
from fivespot.core.agent.state import AgentState, Clocks, Settings
from fivespot.core.agent.view import loan_of
from tests.adapters.node.started import fake_process
from tests.core.agent.owner.states import CLOSED

ROOT = Asker(0, is_privileged=True)
LENT = attrs.evolve(CLOSED, closed=False, has_agent_label=False, lent_since="x")
STEAM = 'match_commands = ["steam"]\n'


class HostClocks:
    """Each reading takes a microsecond, as no two events of a real host have the same time."""

    def __init__(self, now: datetime | None = None) -> None:
        self.now = now or datetime.now(UTC)
        self.uptime = 1000.0
        self.awake = 0.0

    def advance(self, seconds: float, *, asleep: bool = False) -> None:
        self.now += timedelta(seconds=seconds)
        self.uptime += seconds
        self.awake += 0 if asleep else seconds

    def __call__(self) -> Clocks:
        self.advance(1e-6)
        return Clocks(self.now, self.uptime, self.awake)


class SteppedAgent:
    """An agent whose processes, control groups, kubeconfig and state are in a folder.

    A second one in the same folder is the agent after a restart. `listed` is the text of its own list; with
    None, it follows its Node. `places` replace the usual paths of the kubelets' kubeconfigs.
    """

    def __init__(
        self,
        folder: Path,
        clock: HostClocks | None = None,
        listed: str | None = STEAM,
        choice: Choice = Choice.POLL,
        *,
        boot_id: str = "this boot",
        places: tuple[str, ...] = (),
        owner_first_unit: Path | None = None,
        **settings,
    ) -> None:
        self.folder = folder
        self._access = functools.partial(find_access, None if places else str(folder / "kubeconfig"), places)
        self.clock = clock or HostClocks()
        self.log = io.StringIO()
        self.telemetry = Telemetry(as_json=False, stream=self.log)
        self.supplies: list[dict[str, str]] = []
        self.exits: list[Exit] = []
        self.flushed: list[tuple[str, AgentState | None]] = []
        """Each queue for which the agent has waited, and its state then."""
        self._calls: deque = deque()
        self._local: deque = deque()
        self._clients: list[NodeClient] = []
        self._performers = {}
        if not (folder / "processes").exists():
            self.start_program(1, b"init")
        if listed is not None:
            self.edit_list(listed)
            settings["list_file"] = str(folder / "own.toml")
        around = Surroundings(
            new_client=self._new_client,
            files_of_join=(str(folder / "kubeconfig"), str(folder / "kubelet.pid")),
            procfs=Procfs(str(folder / "processes")),
            choice=choice,
            processor_times=lambda: processor_times("user.slice", folder / "cgroups"),
            files=StateFiles(
                folder / "state/reclaim.toml",
                WaitingFile(folder / "agent.waiting", "here"),
                LoanFile(folder / "agent.loan", boot_id),
                self.telemetry,
            ),
            owner_first_dir=folder / "owner-first",
            owner_first_unit=owner_first_unit,
            own_pods=folder / "own-pods.json",
            telemetry=self.telemetry,
            supplies=lambda: self.supplies,
            clocks=self.clock,
        )
        self.daemon = Daemon(Settings(**settings), around, self._new_queue)
        self._answers = Answers(self.daemon, around.procfs, self.telemetry)

    def close(self) -> None:
        self.daemon.watcher.close()
        self._performers["sleep lock"](ReleaseLock())
        self._performers["delay lock"](SetDelayLock(held=False))
        for client in self._clients:
            client.close()

    @property
    def state(self) -> AgentState:
        return self.daemon.store.state

    @property
    def loan(self) -> Loan:
        return loan_of(self.state, self.clock(), 0)

    # The host. None of these calls the API server.

    def start_program(self, pid: int, name: bytes = b"steam") -> None:
        fake_process(self.folder / "processes", pid, comm=name, argv=[name])

    def end_program(self, pid: int) -> None:
        shutil.rmtree(self.folder / f"processes/{pid}")

    def edit_list(self, text: str) -> None:
        (self.folder / "new.toml").write_text(text)
        (self.folder / "new.toml").replace(self.folder / "own.toml")

    def send(self, event: Event) -> AgentState:
        self.daemon.store.send(event)
        self._perform_local()
        return self.state

    def submit(self, reason: str) -> bool:
        """Report a match, and return whether the agent expects a request for it."""
        return expects_request(self.send(Matched(reason)))

    def keep(self, until: datetime, asker: Asker = ROOT) -> int | None:
        """Run `request --until`, and return the user who overrules it."""
        return self.send(KeepRequested(until, asker)).keep_state.overruled_by_uid

    def check(self) -> None:
        """Check the host, and finish the scan that is due."""
        self.daemon.watcher.check()
        self.daemon.watcher.finish_scan()
        self._perform_local()

    def watch(self, seconds: int, every: int = 1) -> None:
        for _ in range(0, seconds, every):
            self.clock.advance(every)
            self.check()

    # The cluster

    def call(self) -> None:
        """Perform the call that is in flight."""
        action, perform = self._calls.popleft()
        self.send(perform(action))

    def settle(self) -> None:
        """Perform all calls that are due now."""
        self.send(Tick())
        for _ in range(20):
            if not self._calls:
                return
            self.call()
        raise AssertionError(f"the agent does not rest: {self.state.sync}")

    def sync(self) -> bool:
        """Finish the present sync, or else make one. Return whether it needs no retry."""
        self._begin_sync()
        self.settle()
        return not (self.state.known_node.error or self.state.sync.failures)

    def reads(self, node: NodeState | None) -> None:
        """Answer the next call with this Node, for a test without an API server."""
        self._begin_sync()
        self._calls.clear()
        self.send(NodeMissing("desk-7") if node is None else NodeRead("desk-7", node))

    def ask(self, question: str, uid: int = 0, *groups: int) -> tuple[bool, str]:
        """Return the answer to a question on the socket."""
        caller = Caller(pid=os.getpid(), uid=uid, groups=frozenset(groups))
        with ThreadPoolExecutor(1) as pool:
            answer = pool.submit(self._answers.answer, question.encode(), caller)
            while not wait([answer], 0.001).done:
                self._end_pause()
                self.settle()
        self.settle()
        return answer.result().ok, "\n".join(answer.result().lines)

    def _begin_sync(self) -> None:
        if self.state.sync.call_in_flight is None:
            self._end_pause()
            self.send(StatusAsked())

    def _end_pause(self) -> None:
        self.clock.advance(max(0, self.state.sync.not_before - self.clock.uptime))

    def _perform_local(self) -> None:
        while self._local:
            action, perform = self._local.popleft()
            if isinstance(action, Exit):
                self.exits.append(action)
            elif (result := perform(action)) is not None:
                self.daemon.store.send(result)

    def _new_queue(self, name, perform, _send) -> SimpleNamespace:
        self._performers[name] = perform
        queue = self._calls if name == "node" else self._local
        return SimpleNamespace(
            put=lambda action: queue.append((action, perform)),
            flush=lambda _: self.flushed.append((name, self.state if hasattr(self, "daemon") else None)),
        )

    def _new_client(self) -> NodeClient:
        self._clients.append(NodeClient("desk-7", self._access))
        return self._clients[-1]
