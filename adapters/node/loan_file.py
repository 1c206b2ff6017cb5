"""The file with the last loan. It outlasts a restart of the agent."""

import json
from pathlib import Path

import attrs

from fivespot.adapters.node.state_files import read_state, require_type, stored_seconds, write_state
from fivespot.core.agent.owner.seen_loan import SeenLoan


@attrs.frozen
class LoanFile:
    """Stores a loan, which is valid only in the boot with this id."""

    path: Path
    boot_id: str

    def read(self) -> SeenLoan | None:
        """Return the stored loan; None if the file is missing, damaged, or of another boot."""
        return read_state(self.path, self._parse, "`status` cannot show how to end the pods of the last loan")

    def write(self, loan: SeenLoan) -> None:
        """Store the loan. Raise OSError if that fails."""
        write_state(self.path, json.dumps({"boot_id": self.boot_id, **attrs.asdict(loan)}).encode())

    def _parse(self, content: bytes) -> SeenLoan | None:
        stored = require_type(json.loads(content), dict)
        ended_at = stored.get("ended_at")  # a stored file may lack it
        loan = SeenLoan(
            require_type(stored["node_name"], str),
            require_type(stored["service"], str),
            None if ended_at is None else stored_seconds(ended_at),
        )
        return loan if stored["boot_id"] == self.boot_id else None
