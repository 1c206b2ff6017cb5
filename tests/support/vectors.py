"""Read the golden vectors."""

import json
from datetime import timedelta
from pathlib import Path
from typing import Any

from fivespot.core.schedule import CAPITAL_MARKETS, TIME_BASED

FOLDER = Path(__file__).parents[1] / "golden"
HORIZON = timedelta(days=400)
"""How far the author of the vectors searched. In a vector, null means no change within this time."""
RELEASE = "2026f"
"""The tzdata release for the vectors that depend on one."""


def rows(name: str) -> list[dict[str, Any]]:
    """Return the rows of a file."""
    return [json.loads(line) for line in (FOLDER / f"{name}.jsonl").read_text(encoding="utf-8").splitlines()]


def instants() -> list[dict[str, Any]]:
    """Return all vectors about one instant of a spec."""
    return [row for name in ("time_based", "capital_markets", "exact_proposal") for row in rows(name)]


def kind_of(spec: dict[str, Any]) -> str:
    """Return the kind of a vector's spec."""
    return CAPITAL_MARKETS if "sessions" in spec or "earlyCloses" in spec else TIME_BASED
