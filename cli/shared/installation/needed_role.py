"""After a command has reported a missing permission, name the role that has it (ADR/0077)."""

import contextlib
from collections.abc import Iterator, Sequence

import click

from fivespot.adapters.kube.client.denials import reported_denials
from fivespot.cli.shared.installation.rules.roles import command_of, role_notes
from fivespot.cli.shared.printing.remarks import RemarkLog
from fivespot.core.errors import FivespotError
from fivespot.core.public.remarks import Remark, note
lazy from fivespot.adapters.files.installation import shipped_objects


@contextlib.contextmanager
def noting_roles(arguments: Sequence[str], log: RemarkLog) -> Iterator[None]:
    """Make `log.closing` name the roles that the command in the block has lacked, however it ends."""
    command = command_of(arguments)
    if command is None:
        yield
        return
    aborted = False
    with reported_denials() as denials:

        def notes() -> list[Remark]:
            texts = role_notes(command, denials, shipped_objects("roles"), aborted=aborted) if denials else []
            return [note("RoleMissing", "", text) for text in texts]

        log.closing = notes
        try:
            yield
        except (FivespotError, click.ClickException) as error:
            aborted = True
            str(error)  # this records its denial; the caller prints the message only after the block
            raise
