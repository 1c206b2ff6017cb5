"""The tables of what kubectl reads from YAML texts, and our reading of such a text."""

import json
from pathlib import Path
from typing import Any

from fivespot.adapters.files.encoding import as_utf8
from fivespot.adapters.files.unreadable import Unreadable
from fivespot.adapters.files.yaml import read_text

HERE = Path(__file__).parent
REFUSED = "refused"


def table(name: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in (HERE / name).read_text(encoding="utf-8").splitlines()]


def read(text: str) -> Any:
    found = list(read_text(as_utf8(text.encode())))
    return REFUSED if any(isinstance(it, Unreadable) for it in found) else [it[0] for it in found]  # type: ignore[index]
