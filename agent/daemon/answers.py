"""The running agent's answers to `5spot-agent status` and `request`."""

import atexit
import functools
import json
from datetime import UTC, datetime
from pathlib import Path
from threading import Thread
from typing import Final

import attrs

from fivespot.adapters.node import local_socket
from fivespot.adapters.node.local_socket import Caller
from fivespot.adapters.node.procfs import Procfs
from fivespot.agent.daemon.desk_user import DeskUser
from fivespot.agent.daemon.effects.node import Reporter
from fivespot.agent.daemon.effects.sleep_lock import SleepLock
from fivespot.agent.daemon.effects.wake_timer import WakeAlarm
from fivespot.agent.daemon.monitors.processes import Watcher
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.owner import by_hand
from fivespot.core.agent.owner.authors import Asker
from fivespot.core.agent.owner.by_hand import Answer
from fivespot.core.agent.owner.keeping import CANCELLED, why_not_until
from fivespot.core.agent.owner.status import Loan, status_lines
from fivespot.core.instant import LAST_SECOND, from_seconds
from fivespot.core.protocol.request import KEEP_REASON

STATUS: Final = b"status"
REQUEST: Final = b"request"
KEEP: Final = b"keep"
"""A blank and Unix seconds follow."""
CANCEL: Final = b"cancel"
_COMMANDS: Final = {REQUEST: "`request`", KEEP: "`request --until`", CANCEL: "`request --cancel`"}
_PATIENCE: Final = 3.0
"""Seconds for which an answer waits for the API server, and for logind."""
_HANGS: Final = 10.0
"""Seconds without a step of the watcher after which `status` says that it hangs."""


@attrs.frozen
class Answers:
    """Answers the callers of the agent's socket from the parts of the agent."""

    _reporter: Reporter
    _watcher: Watcher
    _sleep_lock: SleepLock
    _alarm: WakeAlarm
    _procfs: Procfs
    _desk_user: DeskUser = attrs.field(factory=DeskUser, init=False)

    def serve(self, path: Path, telemetry: Telemetry) -> None:
        """Answer in a thread. Without its socket, as in a pod, the agent still does all else."""
        try:
            server = local_socket.listen(path)
        except OSError as error:
            telemetry.log(
                "info", f"`status` and `request` are not available: {path}: {error.strerror or error}"
            )
            return
        atexit.register(path.unlink, missing_ok=True)
        # The socket shows that no other agent uses this file.
        self._reporter.keep_in(path.with_suffix(".waiting"))
        answer = functools.partial(self._encoded, telemetry)
        Thread(target=local_socket.serve, args=(server, answer), name="owner", daemon=True).start()

    def _encoded(self, telemetry: Telemetry, question: bytes, caller: Caller) -> bytes:
        answer = self._status() if question == STATUS else self._change(question, caller, telemetry)
        return json.dumps(answer).encode()

    def _status(self) -> Answer:
        watcher = self._watcher
        failures = {
            trigger: f"{trigger.word} has not answered yet" if source.problem is None else source.problem
            for trigger, source in watcher.sources.items()
        }
        loan, hangs = self._loan(), watcher.stalled_for > _HANGS
        config = attrs.evolve(watcher.config, triggers=watcher.triggers)
        lines = status_lines(loan, config, hangs=hangs, failures=failures, source=watcher.source.name)
        return Answer(ok=True, lines=[*lines, *filter(None, (it.detail for it in watcher.sources.values()))])

    def _change(self, question: bytes, caller: Caller, telemetry: Telemetry) -> Answer:
        verb, _, seconds = question.partition(b" ")
        if question not in {REQUEST, CANCEL} and not (verb == KEEP and seconds.isdigit()):
            return Answer(ok=False, lines=["The running agent does not know this command."])
        group, facts = self._watcher.config.request_group, Procfs().read(caller.pid)
        asker = Asker(caller.uid, is_privileged=caller.uid == 0 or caller.is_in(group))
        allowed = asker.is_privileged or self._desk_user.has_uid(caller.uid, _PATIENCE)
        refused = by_hand.refusal(facts, is_allowed=allowed, group=group)
        until = from_seconds(min(int(seconds or 0), LAST_SECOND))
        if verb == KEEP and not refused and (problem := why_not_until(until, datetime.now(UTC))):
            refused = f"--until is refused: {problem}."
        if refused:
            telemetry.log("warning", f"refused {_COMMANDS[verb]}: {refused}", uid=caller.uid)
            return Answer(ok=False, lines=[refused])
        if question == REQUEST:
            self._reporter.submit(f"owner-request: uid {caller.uid}")
            return by_hand.answer_to_request(self._loan())
        return self._cancel(asker, group) if question == CANCEL else self._keep(until, asker, group)

    def _cancel(self, asker: Asker, group: str) -> Answer:
        before = self._loan()
        author, loan = self._reporter.keeper.ask(CANCELLED, asker), self._loan()
        if author is not None:
            return by_hand.answer_to_overruled(author, group)
        return by_hand.answer_to_cancel(before, loan)

    def _keep(self, until: datetime, asker: Asker, group: str) -> Answer:
        now, keeper = datetime.now(UTC), self._reporter.keeper
        was_kept = (keeper.waiting(None, now) or now) > now
        if was_kept and not asker.is_privileged:
            # An administrator may just have removed the other user's end from the Node.
            self._reporter.loan(_PATIENCE)
        author = keeper.ask(until, asker)
        # A Node of Cluster API cannot be kept, but it is given back.
        self._reporter.submit(KEEP_REASON)
        loan = self._loan()
        if author is not None:
            return by_hand.answer_to_overruled(author, group)
        # The Node of a kept host will register again.
        if loan.node is None and loan.is_settled and not was_kept:
            keeper.ask(CANCELLED, asker)
            loan = attrs.evolve(loan, waiting_until=None)
        return by_hand.answer_to_until(loan)

    def _loan(self) -> Loan:
        """Return the loan. Pods can lack a Node: after a failed reset, or with a wrong --node-name."""
        loan = self._reporter.loan(_PATIENCE)
        signs, away = self._watcher.presence.now()
        running = loan.node is None and bool(self._procfs.kubernetes_process())
        return attrs.evolve(
            loan,
            runs_kubernetes=running,
            signs=signs,
            away=away,
            sleep=self._sleep_lock.state,
            alarm=self._alarm.armed,
            alarm_problem=self._alarm.problem,
        )
