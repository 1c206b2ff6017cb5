"""The agent tells the owner only what it knows. Each law returns whether an answer breaks it."""

from datetime import timedelta
from typing import Final

from fivespot.core import names
from tests.support.agent_host.host import Host
from tests.support.agent_host.laws import Facts
from tests.support.agent_host.network import Link, mark_on
from tests.support.agent_host.truth import loan_on

_TAKEN_BACK: Final = "It was taken back"
_NOT_LENT: Final = "This machine is not lent"
_LENT: Final = "This machine is lent"
_HAS_PODS: Final = "work still runs on it"
_DELIVERED: Final = "The cluster has your request"
_BEGUN: Final = "has begun this loan"
_KEPT: Final = "You keep it until"
_LOCKED: Final = "It does not go to sleep"
_WAKES: Final = "it wakes itself on"
_OF_STATUS: Final = ("These programs", "No program gives it back", "The agent hangs")
_PROMISES: Final = (
    "should stop within seconds",
    "An answer should take only seconds",
    "is under way",
    "will stay yours",
    "These programs give it back",
)
PHRASES: Final = (
    _TAKEN_BACK,
    _NOT_LENT,
    _LENT,
    _HAS_PODS,
    _DELIVERED,
    _BEGUN,
    _KEPT,
    _LOCKED,
    _WAKES,
    *_OF_STATUS,
    *_PROMISES,
)
"""A test checks that the agent still uses each, or a new wording would turn a law off."""


def _is_status(text: str) -> bool:
    return any(it in text for it in _OF_STATUS)


def taken_back_means_closed_and_empty(text: str, _host: Host, facts: Facts) -> bool:
    return _TAKEN_BACK in text and (bool(loan_on(facts.node)) or (facts.has_pods and facts.is_tended))


def lent_means_lent(text: str, _host: Host, facts: Facts) -> bool:
    return (_NOT_LENT if loan_on(facts.node) else _LENT) in text


def not_lent_hides_no_pod(text: str, _host: Host, facts: Facts) -> bool:
    return _NOT_LENT in text and facts.has_pods and facts.is_tended and _HAS_PODS not in text


def delivered_means_on_the_node(text: str, _host: Host, facts: Facts) -> bool:
    return _DELIVERED in text and not mark_on(facts.node, names.RECLAIM_REQUESTED)


def no_stop_is_promised_without_consent(text: str, host: Host, facts: Facts) -> bool:
    """From when the agent has read such a Node. A loan that has begun is finished without the consent."""
    permits = (names.CONSENT_LABEL, names.LENT_SINCE)
    is_unmanaged = all(
        loan_on(it) and not any(mark_on(it, key) for key in permits) for it in (facts.node, host.seen)
    )
    return facts.is_plain and is_unmanaged and any(it in text for it in _PROMISES)


def no_loan_is_invented(text: str, _host: Host, facts: Facts) -> bool:
    return _BEGUN in text and facts.is_plain and not mark_on(facts.node, names.LENT_SINCE)


def nothing_is_certain_offline(text: str, host: Host, _facts: Facts) -> bool:
    return host.link is Link.DOWN and any(it in text for it in (_TAKEN_BACK, _NOT_LENT, _LENT, _DELIVERED))


def a_keep_is_shown_as_it_is(text: str, host: Host, facts: Facts) -> bool:
    if not host.is_kept:
        return _KEPT in text
    is_shown = _KEPT in text or "to keep it until" in text
    return facts.is_plain and _is_status(text) and not is_shown and host.kept_to > host.uptime + 2


def the_lock_is_shown_as_it_is(text: str, host: Host, _facts: Facts) -> bool:
    if host.local_calls:
        return False
    if not host.lock:
        return _LOCKED in text
    is_certain = _LENT in text or _NOT_LENT in text
    return _is_status(text) and is_certain and _LOCKED not in text


def the_timer_is_shown_as_it_is(text: str, host: Host, _facts: Facts) -> bool:
    if host.timer is None:
        return _WAKES in text
    is_known = _is_status(text) and mark_on(host.seen, names.WAKE_AT_ANNOTATION) and not host.local_calls
    minute = (host.timer + timedelta(seconds=2)).astimezone()
    return bool(is_known or _WAKES in text) and f"{_WAKES} {minute:%A %Y-%m-%d at %H:%M}" not in text


_LAWS: Final = (
    taken_back_means_closed_and_empty,
    lent_means_lent,
    not_lent_hides_no_pod,
    delivered_means_on_the_node,
    no_stop_is_promised_without_consent,
    no_loan_is_invented,
    nothing_is_certain_offline,
    a_keep_is_shown_as_it_is,
    the_lock_is_shown_as_it_is,
    the_timer_is_shown_as_it_is,
)


def broken_by(text: str, host: Host, facts: Facts) -> list[str]:
    """Return each law that an answer breaks, with that answer."""
    return [f"{law.__name__}: {text!r}" for law in _LAWS if law(text, host, facts)]
