"""The running agent's answers to `5spot-agent status` and `request`."""

import atexit
import json
import socket
import time
from datetime import datetime
from pathlib import Path
from threading import Thread
from typing import Final

import attrs

from fivespot.adapters.node import local_socket
from fivespot.adapters.node.local_socket import Caller
from fivespot.adapters.node.procfs import Procfs
from fivespot.agent.daemon.caller_lookups import CallerLookups
from fivespot.agent.daemon.wiring import Daemon
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.events import Event, HostRequested, KeepRequested, StatusAsked
from fivespot.core.agent.owner import by_hand
from fivespot.core.agent.owner.authors import Asker
from fivespot.core.agent.owner.by_hand import CommandReply
from fivespot.core.agent.owner.keeping import CANCELLED_KEEP_END, why_not_until
from fivespot.core.agent.owner.status import Loan
from fivespot.core.agent.rules.keeps import owner_keep_end
from fivespot.core.agent.rules.last_loan import has_loan_ended
from fivespot.core.agent.view import commands_to_end_pods, loan_of, status_of
from fivespot.core.times.instant import LAST_SECOND, from_unix_seconds

STATUS: Final = b"status"
REQUEST: Final = b"request"
KEEP: Final = b"keep"
"""A blank and Unix seconds follow."""
CANCEL: Final = b"cancel"
_COMMANDS: Final = {REQUEST: "`request`", KEEP: "`request --until`", CANCEL: "`request --cancel`"}
_ANSWER_TIMEOUT: Final = 3.0
"""Seconds for which an answer waits for the API server, for logind, and for the lookup of a group."""
_CONTROLLER_TIMEOUT: Final = 5.0
"""Seconds for which an answer waits for a controller that may ignore the request."""
_READ_PAUSE: Final = 0.25


def open_socket(path: Path, telemetry: Telemetry) -> socket.socket | None:
    """Return the agent's listening socket; None if it cannot be opened, as in a pod.

    Without the socket, only `status` and `request` are unavailable.
    """
    try:
        server = local_socket.listen(path)
    except OSError as error:
        telemetry.log("info", f"`status` and `request` are not available: {path}: {error.strerror or error}")
        return None
    atexit.register(path.unlink, missing_ok=True)
    return server


class Answers:
    """Handles `status` and `request` on the socket: sends an event, and replies after the next sync."""

    def __init__(self, daemon: Daemon, procfs: Procfs, telemetry: Telemetry) -> None:
        self._daemon = daemon
        self._store = daemon.store
        self._procfs = procfs
        self._telemetry = telemetry
        self._lookups = CallerLookups(_ANSWER_TIMEOUT)

    def serve(self, server: socket.socket) -> None:
        """Start a thread that serves the socket."""
        thread = Thread(
            target=local_socket.serve, args=(server, self._answer_as_json), name="owner", daemon=True
        )
        thread.start()

    def answer(self, question: bytes, caller: Caller) -> CommandReply:
        """Handle one command from the socket, and return the reply.

        Write the state files before returning, so that a confirmed request outlasts a restart of the agent.
        """
        reply = self._answer_status() if question == STATUS else self._answer_request(question, caller)
        self._daemon.flush()
        return reply

    def _with_commands_to_end_pods(self, answer: CommandReply, loan: Loan) -> CommandReply:
        state = self._store.state
        if not (loan.is_unanswered_too_long or has_loan_ended(state)):
            return answer
        from fivespot.adapters.node import kubelet  # noqa: PLC0415 - saves memory in `run`

        commands = commands_to_end_pods(
            state, self._store.clocks(), kubelet.host_processes(self._procfs), kubelet.enabled_service()
        )
        return CommandReply(answer.ok, [*answer.lines, *commands])

    def _answer_as_json(self, question: bytes, caller: Caller) -> bytes:
        return json.dumps(self.answer(question, caller)).encode()

    def _answer_status(self) -> CommandReply:
        loan = self._send_and_read_loan(StatusAsked())
        lines = status_of(self._store.state, self._store.clocks(), loan)
        return self._with_commands_to_end_pods(CommandReply(ok=True, lines=lines), loan)

    def _answer_request(self, question: bytes, caller: Caller) -> CommandReply:
        verb, _, end_seconds = question.partition(b" ")
        is_known = question in {REQUEST, CANCEL} or (verb == KEEP and end_seconds.isdigit())
        if not is_known:
            return CommandReply(ok=False, lines=["The running agent does not know this command."])
        group = self._store.state.scans.config.request_group
        asker, refusal = self._authorize(caller, group)
        until = from_unix_seconds(min(int(end_seconds or 0), LAST_SECOND))
        if verb == KEEP and not refusal:
            problem = why_not_until(until, self._store.clocks().now)
            if problem:
                refusal = f"--until is refused: {problem}."
        if refusal:
            self._telemetry.log("warning", f"refused {_COMMANDS[verb]}: {refusal}", uid=caller.uid)
            return CommandReply(ok=False, lines=[refusal])
        if question == REQUEST:
            loan = self._await_controller(self._send_and_read_loan(HostRequested(caller.uid)))
            return self._with_commands_to_end_pods(by_hand.answer_to_request(loan), loan)
        if question == CANCEL:
            return self._answer_cancel(asker, group)
        return self._answer_until(until, asker, group)

    def _authorize(self, caller: Caller, group: str) -> tuple[Asker, str]:
        """Return the caller as an `Asker`, and why it may not run `request`; that text is empty if it may."""
        process = Procfs().read(caller.pid)
        is_privileged = caller.uid == 0 or self._lookups.is_in_group(caller, group)
        is_allowed = is_privileged or self._lookups.is_at_desk(caller)
        refusal = by_hand.refusal(
            process, is_allowed=is_allowed, group=group, group_hangs=is_privileged is None
        )
        return Asker(caller.uid, is_privileged=bool(is_privileged)), refusal

    def _answer_cancel(self, asker: Asker, group: str) -> CommandReply:
        """The Node is read first, so that the reply can say whether there was a keep."""
        loan_before = self._send_and_read_loan(StatusAsked())
        overruled_by, loan = self._request_keep(CANCELLED_KEEP_END, asker)
        if overruled_by is not None:
            return by_hand.answer_to_overruled(overruled_by, group)
        return by_hand.answer_to_cancel(loan_before, loan)

    def _answer_until(self, until: datetime, asker: Asker, group: str) -> CommandReply:
        was_kept = owner_keep_end(self._store.state, self._store.clocks()) is not None
        if was_kept and not asker.is_privileged:
            # Read the Node again: an administrator may just have removed another user's keep from it.
            self._send_and_read_loan(StatusAsked())
        overruled_by, loan = self._request_keep(until, asker)
        if overruled_by is not None:
            return by_hand.answer_to_overruled(overruled_by, group)
        if by_hand.has_nothing_to_keep(loan, was_kept=was_kept):
            self._store.send(KeepRequested(CANCELLED_KEEP_END, asker))
            loan = attrs.evolve(loan, undelivered_keep_end=None)  # the reply must not promise that keep
        loan = self._await_controller(loan)
        return self._with_commands_to_end_pods(by_hand.answer_to_until(loan), loan)

    def _request_keep(self, until: datetime, asker: Asker) -> tuple[int | None, Loan]:
        """Return the uid of a user who keeps the host for longer, or None; and the loan after a sync."""
        sent = self._store.send_and_sync(KeepRequested(until, asker), _ANSWER_TIMEOUT)
        return sent.state.keep_state.overruled_by_uid, self._current_loan(sent.at)

    def _await_controller(self, first: Loan) -> Loan:
        deadline = time.monotonic() + _CONTROLLER_TIMEOUT
        loan = first
        while by_hand.awaits_answer(loan) and time.monotonic() < deadline:
            time.sleep(_READ_PAUSE)
            loan = by_hand.after_waiting(first, self._send_and_read_loan(StatusAsked()))
        return loan

    def _send_and_read_loan(self, event: Event) -> Loan:
        return self._current_loan(self._store.send_and_sync(event, _ANSWER_TIMEOUT).at)

    def _current_loan(self, asked_at: float) -> Loan:
        """Pods can run without a Node after a failed reset, or with a wrong --node-name, so look for them."""
        state = self._store.state
        runs_kubernetes = state.known_node.node is None and self._procfs.kubernetes_process() is not None
        return loan_of(state, self._store.clocks(), asked_at, runs_kubernetes=runs_kubernetes)
