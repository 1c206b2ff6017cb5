"""The cause of a change, as the table and the page show it."""

from fivespot.core.simulation.history import Change


def short_cause(change: Change, provider: str) -> str:
    """Return the cause of a change, without words that its line or heading has already."""
    text = (change.summary or change.cause).replace(provider, "its schedule")
    return f"{text} [{change.verdict}]" if change.verdict.startswith("Unresolved") else text
