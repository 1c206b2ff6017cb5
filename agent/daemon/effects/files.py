"""The files that an agent leaves for the next one. It also works without them."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

import attrs

from fivespot.adapters.node.loan_file import LoanFile
from fivespot.adapters.node.state_files import write_state
from fivespot.adapters.node.waiting import WaitingFile, read_keep, write_keep
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.actions import FileWrite, StoreKeep, StoreList, StoreLoan, StoreMatches
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.agent.owner.keeping import Keep
from fivespot.core.agent.owner.seen_loan import SeenLoan

_KEEP_AT_RISK: Final = "a restart of the agent may lose a `request --until`"


@attrs.frozen
class StateFiles:
    """Reads and writes the files that outlast a restart of the agent, and logs each failure.

    Attributes:
        list_copy: the copy of the Node's list. The keep is stored beside it.
        waiting, loan: the files of the waiting matches and of the last loan; None if this agent may not use
            them.
    """

    list_copy: Path
    waiting: WaitingFile | None
    loan: LoanFile | None
    _telemetry: Telemetry

    def read_matches(self) -> tuple[Match, ...]:
        """Return the matches that the agent had not delivered before its restart."""
        return () if self.waiting is None else self.waiting.read()

    def read_loan(self) -> SeenLoan | None:
        """Return the last loan that an agent has seen in this boot; None without one."""
        return None if self.loan is None else self.loan.read()

    def read_keep(self) -> Keep | None:
        """Return the keep that the agent has stored before its restart; None without one."""
        try:
            return read_keep(self.list_copy.parent)
        except OSError as error:
            self._telemetry.log("warning", f"{_KEEP_AT_RISK}: {error}")
            return None

    def perform(self, write: FileWrite) -> None:
        """Write or delete one of the files."""
        match write:
            case StoreMatches() if self.waiting is not None:
                with self._logging_failure(
                    self.waiting.path, "a restart of the agent would lose a waiting request"
                ):
                    self.waiting.write(write.matches)
            case StoreLoan() if self.loan is not None:
                with self._logging_failure(
                    self.loan.path, "after a restart, the agent would not know of this loan"
                ):
                    self.loan.write(write.loan)
            case StoreKeep():
                self._store_keep(write.keep)
            case StoreList():
                self._store_list(write.text)

    @contextmanager
    def _logging_failure(self, path: Path, consequence: str) -> Iterator[None]:
        try:
            yield
        except OSError as error:
            self._telemetry.log("warning", f"{consequence}: {path}: {error.strerror}")

    def _store_keep(self, keep: Keep | None) -> None:
        try:
            write_keep(self.list_copy.parent, keep)
        except OSError as error:
            self._telemetry.log("warning", f"{_KEEP_AT_RISK}: {error}")

    def _store_list(self, text: str) -> None:
        try:
            if text:
                self.list_copy.parent.mkdir(exist_ok=True)
            write_state(self.list_copy, text.encode(errors="replace") or None)
        except OSError as error:
            why = f"{self.list_copy}: {error.strerror}"
            self._telemetry.log("warning", f"{why}; after a restart, the agent has to read its Node first")
