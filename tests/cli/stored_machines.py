"""A machine as the API server returns it."""

from typing import Any

from tests.support import builders


def machine(status: dict[str, Any] | None = None, **metadata: Any) -> dict[str, Any]:
    made = builders.scheduled_machine()
    return made | {"metadata": made["metadata"] | metadata, "status": status}
