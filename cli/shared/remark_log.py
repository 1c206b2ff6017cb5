"""The remarks of one command, so that its JSON, markdown and HTML have all that a terminal shows (ADR/0082).

A command's function gets the log with `click.pass_obj`, and hands it only to code that prints. Rules and
readers return their remarks. For each denial among them, the log names the role that the user lacks
(ADR/0077).
"""

from collections.abc import Iterable

import attrs

from fivespot.cli.shared.installation.rules.roles import role_notes
from fivespot.cli.shared.printing.remarks import echo_remark
from fivespot.core.errors import Denial, denial_of
from fivespot.core.public.remarks import Remark, attached_remarks, by_severity, note
lazy from fivespot.adapters.files.installation import shipped_objects


@attrs.define
class RemarkLog:
    """The remarks of one command, each once. `command` is its key in `ROLE_OF_COMMAND`, if it has one."""

    command: str | None = None
    _is_shown: dict[Remark, bool] = attrs.field(factory=dict, init=False)
    _denials: set[Denial | None] = attrs.field(factory=set, init=False)
    _has_failed: bool = attrs.field(default=False, init=False)

    @property
    def remarks(self) -> list[Remark]:
        """All remarks so far, with the notes on roles, the most severe first."""
        return by_severity([*self._is_shown, *self._role_notes()])

    @property
    def waiting(self) -> list[Remark]:
        """The remarks of `add` that are not shown yet, the most severe first."""
        return by_severity(remark for remark, is_shown in self._is_shown.items() if not is_shown)

    def add(self, remarks: Iterable[Remark]) -> None:
        """Add remarks for standard error. The next `echo` prints them, or else the end of the command."""
        for remark in remarks:
            self._is_shown.setdefault(remark, False)
            self._denials.add(remark.denial)

    def record(self, remarks: Iterable[Remark]) -> None:
        """Add remarks that the command's report shows. Standard error does not get them."""
        for remark in remarks:
            self._is_shown[remark] = True
            self._denials.add(remark.denial)

    def echo(self, remarks: Iterable[Remark] = ()) -> None:
        """Print these remarks and those of `add` on standard error, the most severe first."""
        self.add(remarks)
        waiting = self.waiting
        self.record(waiting)
        for remark in waiting:
            echo_remark(remark)

    def add_denials(self, denials: Iterable[Denial | None]) -> None:
        """Add the denials of results that are no remarks, such as a machine that could not be changed."""
        self._denials.update(denials)

    def echo_before(self, error: Exception) -> None:
        """Print the remarks that go above the error that ends the command."""
        self._has_failed = True
        self._denials.add(denial_of(error))
        self.echo(attached_remarks(error))

    def close(self) -> None:
        """Print the remaining remarks, and then the notes on roles."""
        self.echo()
        for remark in self._role_notes():
            echo_remark(remark)

    def _role_notes(self) -> list[Remark]:
        denials = [*filter(None, self._denials)]
        if self.command is None or not denials:
            return []
        texts = role_notes(self.command, denials, shipped_objects("roles"), aborted=self._has_failed)
        return [note("RoleMissing", "", text) for text in texts]
