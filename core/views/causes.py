"""The cause of a change, as the table and the page show it."""

from fivespot.core.decision.phase import Phase
from fivespot.core.simulation.history import Change


def short_cause(change: Change, provider: str) -> str:
    """Return the cause of a change, without words that its line or heading has already."""
    reason, _, sentence = change.cause.partition(": ")
    text = sentence if reason.isalnum() and change.after is not Phase.ERROR else change.cause
    if change.after is Phase.SHUTTING_DOWN:
        text = text.removeprefix("leaving the cluster: ")
    text = text.replace(provider, "its schedule")
    return f"{text} [{change.verdict}]" if change.verdict.startswith("Unresolved") else text
