"""Readiness checks, and the HTTP response for them."""

from collections.abc import Sequence

import attrs

OK = 200
UNAVAILABLE = 503


@attrs.frozen
class Check:
    """The result of one check. `problem` is a sentence, or empty if the check passed."""

    name: str
    problem: str = ""


def answer(checks: Sequence[Check], *, verbose: bool) -> tuple[int, str]:
    """Return the HTTP code and text for these readiness checks, like the API server's own /readyz.

    Failed checks are always listed. `verbose` lists those that passed, too.
    """
    failed = [check for check in checks if check.problem]
    shown = checks if verbose else failed
    lines = [
        f"[-]{check.name} failed: {check.problem}" if check.problem else f"[+]{check.name} ok"
        for check in shown
    ]
    if not lines:
        return OK, "ok"
    lines.append("readyz check failed" if failed else "readyz check passed")
    return UNAVAILABLE if failed else OK, "\n".join(lines) + "\n"
