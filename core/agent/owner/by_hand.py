"""`5spot-agent request`: who may use it, and what it answers. Each answer says what the request has done."""

from datetime import tzinfo
from typing import Final, NamedTuple

import attrs

from fivespot.core.agent.matching.ownership import belongs_to_pod
from fivespot.core.agent.matching.process import ProcessFacts
from fivespot.core.agent.owner.status import (
    HOW_TO_KEEP,
    Loan,
    hold_and_presence_lines,
    keep_lines,
    lent_line,
    limits_of_request,
    request_lines,
)

_CANNOT_KEEP: Final = (
    "--until has no effect: only a machine that stays in its cluster can be kept. "
    "Ask your IT department to keep this one out."
)
_DELIVERED: Final = (
    "The cluster has your request. Its work should stop within seconds; check with `5spot-agent status`."
)
_NOT_KEPT: Final = "The cluster does not show your end; check with `5spot-agent status`."


class CommandReply(NamedTuple):
    """Whether the command has succeeded, and its lines."""

    ok: bool
    lines: list[str]


def refusal(
    caller: ProcessFacts | None, *, is_allowed: bool | None, group: str, group_hangs: bool = False
) -> str:
    """Return why a process may not request the machine back; empty if it may.

    A process that is ending is refused, because its cgroup may no longer show that it is in a pod.

    `is_allowed` says whether the process's user is root, a member of `group`, or the user of the active local
    session. It is None if logind has not answered. With `group_hangs`, no user counts as a member.
    """
    may_be_in_pod = caller is None or caller.cgroup is None or caller.is_dead or belongs_to_pod(caller)
    if may_be_in_pod:
        return "Only a program of the host may request this machine back, not one in a pod."
    if is_allowed is None:
        return "logind does not say who is logged in at the screen. Try again, or use sudo."
    if not is_allowed and group_hangs:
        return f"The lookup of the group {group} does not answer. Try again, or use sudo."
    if not is_allowed:
        return (
            f"Only root and members of the group {group} may request this machine back, and the user who "
            "is logged in at its screen. Use sudo, or ask your IT department."
        )
    return ""


def answer_to_overruled(author: int, group: str) -> CommandReply:
    """Return the reply to a user who would shorten the keep of the user with the uid `author`."""
    return CommandReply(
        ok=False,
        lines=[
            f"The user with uid {author} keeps this machine for longer; `5spot-agent status` shows the end.",
            f"Only that user, root and members of the group {group} may shorten or cancel that time.",
        ],
    )


def awaits_answer(loan: Loan) -> bool:
    """Whether the Node has the request, and only the controller's answer can show that it is obeyed."""
    return loan.is_settled and loan.may_ignore_requests and not loan.ignores_requests


def after_waiting(first: Loan, later: Loan) -> Loan:
    """Return `later` as the result of the request that has led to `first`.

    A cordon that `first` has already is no answer: a drain or an administrator may have set it.
    """
    return attrs.evolve(
        later,
        just_requested=first.just_requested,
        just_cordoned=later.is_under_way and not first.is_under_way,
    )


def answer_to_request(loan: Loan, zone: tzinfo | None = None) -> CommandReply:
    """Return the reply to a `request` without `--until`.

    It succeeds if the cluster has the request and accepts such requests, or if none is needed. Times are in
    `zone`, by default that of the host.
    """
    lines = _opening_lines(loan, zone)
    about_keep = list(keep_lines(loan, zone))
    has_no_pods_to_end = loan.is_settled and loan.is_idle
    if has_no_pods_to_end:
        if loan.just_requested:
            lines.append("The cluster has obeyed your request.")
        else:
            lines.append("So this request has no effect.")
        if not about_keep and not loan.hold:
            hint = f" {HOW_TO_KEEP}" if loan.is_closed else ""
            lines.append(f"It may be lent later.{hint}")
    lines += about_keep
    if loan.is_closed:
        lines += hold_and_presence_lines(loan)
    lines += limits_of_request(loan)
    return CommandReply(ok=_has_succeeded(loan), lines=lines)


def answer_to_until(loan: Loan, zone: tzinfo | None = None) -> CommandReply:
    """Return the reply to `request --until`.

    It succeeds only if the Node has the keep, and the host is requested or needs no request.
    """
    about_keep = list(keep_lines(loan, zone))
    if not about_keep:
        can_be_kept = loan.node is not None and loan.node.is_plain
        about_keep = [_NOT_KEPT if can_be_kept else _CANNOT_KEEP]
    # While an end is undelivered, the keep on the Node is an older one.
    ok = _has_succeeded(loan) and loan.is_kept and loan.undelivered_keep_end is None
    lines = [
        *_opening_lines(loan, zone),
        *about_keep,
        *hold_and_presence_lines(loan),
        *limits_of_request(loan),
    ]
    return CommandReply(ok, lines)


def has_nothing_to_keep(loan: Loan, *, was_kept: bool) -> bool:
    """Whether `--until` has no effect, because the host is in no cluster.

    If so, the caller cancels the keep. A host that `was_kept` before this command gives False even without a
    Node, because its Node will register again.
    """
    return loan.node is None and loan.is_settled and not was_kept


def answer_to_cancel(before: Loan, loan: Loan, zone: tzinfo | None = None) -> CommandReply:
    """Return the reply to `request --cancel`. It fails if the cancellation has not reached the Node.

    `before` and `loan` are the agent's knowledge before and after the command.
    """
    causes = hold_and_presence_lines(loan)
    has_not_reached_node = loan.undelivered_keep_end is not None
    if has_not_reached_node:
        return CommandReply(ok=False, lines=[lent_line(loan), *keep_lines(loan, zone), *causes])
    had_keep = before.is_kept or before.undelivered_keep_end is not None
    if had_keep:
        done = "You no longer keep this machine."
        if not causes:
            done += " It may be lent by its schedule."
        return CommandReply(ok=True, lines=[done, *causes])
    return CommandReply(
        ok=True, lines=["This has no effect: no `request --until` keeps this machine.", *causes]
    )


def _has_succeeded(loan: Loan) -> bool:
    return loan.is_settled and not (loan.ignores_requests or loan.may_ignore_requests)


def _opening_lines(loan: Loan, zone: tzinfo | None) -> list[str]:
    """Return the first lines of a reply: whether the machine is lent, or how far the request is."""
    is_node_uncertain = loan.problem or loan.runs_kubernetes
    if is_node_uncertain:
        return [lent_line(loan), *request_lines(loan, zone)]
    if loan.node is None or loan.is_idle:
        return [lent_line(loan)]
    # A cordon promises no seconds: on a machine that ignores requests, a keep begins an ordinary drain.
    is_request_on_course = _has_succeeded(loan) and loan.overdue_request_at is None and not loan.just_cordoned
    return [_DELIVERED] if is_request_on_course else list(request_lines(loan, zone))
