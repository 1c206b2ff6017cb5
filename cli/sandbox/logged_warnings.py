"""Show the warnings that the controllers log. A field of each record names its object."""

import contextlib
import logging
from collections.abc import Callable, Iterator
from typing import Final

_SUBJECT_FIELDS: Final = ("machine", "schedule", "secret", "resource", "kind")
"""The most specific one first."""


@contextlib.contextmanager
def redirected_warnings(on_warning: Callable[[str], None], *, tracebacks: bool) -> Iterator[None]:
    """During the block, pass each logged warning or error to `on_warning`, after the name of its object."""

    class Handler(logging.Handler):
        def emit(self, record: logging.LogRecord) -> None:
            text = self.format(record) if tracebacks else record.getMessage()
            subject = next(filter(None, map(vars(record).get, _SUBJECT_FIELDS)), None)
            on_warning(f"{subject}: {text}" if subject else text)

    handler = Handler(logging.WARNING)
    logging.getLogger().addHandler(handler)
    try:
        yield
    finally:
        logging.getLogger().removeHandler(handler)
