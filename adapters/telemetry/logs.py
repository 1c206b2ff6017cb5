"""Configures logging: text on a terminal, one JSON object a line elsewhere.

Other modules log with the standard library: a sentence, and fields in `extra`. This module sets the format.
In every record, also of other packages, it replaces what looks like a token or key, and cuts long values.
"""

import logging
import re
import sys
from collections.abc import MutableMapping
from typing import Any, Final, Literal, TextIO

import structlog

from fivespot.core.texts.phrases import escape_controls

type Format = Literal["auto", "text", "json"]
LONGEST: Final = 4000
"""Longest value, in characters. Our status messages are much shorter; a Kubernetes object is longer."""
STRUCK: Final = "[struck out]"

# A JWT, a PEM block (its line ends may be escaped), an Authorization header, and base64 longer than any name.
_SECRET: Final = re.compile(
    r"eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*"
    r"|-----BEGIN [A-Z ]+-----.*?(?:-----END [A-Z ]+-----|$)"
    r"|(?<=[Bb]earer )[\w.~+/=-]{8,}"
    r"|(?<=[Bb]asic )[\w+/=]{8,}"
    r"|[A-Za-z0-9+/]{200,}={0,2}",
    re.DOTALL,
)


def configure(level: str, form: Format, stream: TextIO | None = None) -> None:
    """Send every log record to `stream`, standard error by default; may be called again.

    `level` is `debug`, `info`, `warning` or `error`. The `form` `auto` is text on a terminal, else JSON.
    """
    destination = stream or sys.stderr
    is_terminal = destination.isatty()
    field_adders: list[structlog.typing.Processor] = [
        structlog.stdlib.add_log_level,
        structlog.stdlib.ExtraAdder(),
        structlog.processors.TimeStamper(fmt="iso", utc=True),
    ]
    if form == "text" or (form == "auto" and is_terminal):
        rendering: list[structlog.typing.Processor] = [
            structlog.processors.format_exc_info,
            _sanitize_fields,
            structlog.dev.ConsoleRenderer(
                colors=is_terminal, exception_formatter=structlog.dev.plain_traceback
            ),
        ]
    else:
        rendering = [
            structlog.processors.format_exc_info,
            _sanitize_fields,
            structlog.processors.EventRenamer("message"),
            structlog.processors.JSONRenderer(ensure_ascii=False, default=str),
        ]
    handler = logging.StreamHandler(destination)
    handler.setFormatter(
        structlog.stdlib.ProcessorFormatter(
            foreign_pre_chain=field_adders,
            processors=[structlog.stdlib.ProcessorFormatter.remove_processors_meta, *rendering],
        )
    )
    root = logging.getLogger()
    root.handlers[:] = [handler]
    root.setLevel(level.upper())
    # One line for each probe and each scrape of /metrics is noise.
    logging.getLogger("aiohttp.access").setLevel(logging.WARNING)
    logging.captureWarnings(capture=True)


def sanitize_for_log(text: str) -> str:
    """Mask what looks like a secret, escape control characters, and cut the text at LONGEST characters."""
    clean = escape_controls(_SECRET.sub(STRUCK, text))
    return clean if len(clean) <= LONGEST else f"{clean[:LONGEST]}... ({len(clean)} characters)"


def _sanitize_fields(_logger: Any, _method: str, event: MutableMapping[str, Any]) -> MutableMapping[str, Any]:
    return {
        name: sanitize_for_log(value) if isinstance(value, str) else value for name, value in event.items()
    }
