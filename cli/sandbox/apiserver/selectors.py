"""Label and field selectors of requests, and the label selectors inside objects."""

import re
from collections.abc import Callable, Mapping
from typing import Any

from fivespot.cli.sandbox.apiserver.errors import NotUnderstood, Object, Refused, bad_request
from fivespot.cli.sandbox.apiserver.events import core_event
from fivespot.cli.sandbox.apiserver.kinds import CORE_EVENT, ApiKind
from fivespot.core.errors import InvalidSpec
from fivespot.core.kubernetes.bodies import labels_of, value_at
from fivespot.core.kubernetes.label_selectors import parse_selector, requirement_of

type Selector = Callable[[Object], bool]


def selector(kind: ApiKind, labels: str, fields: str) -> Selector:
    """Return the predicate for the selectors of a list or watch request.

    Raises:
        Refused: a selector is malformed, or names a field that the kind cannot be selected by.
    """
    predicates = _label_predicates(labels)
    predicates += [_field_predicate(kind, term) for term in fields.split(",") if term]
    if kind is CORE_EVENT:
        # The selector names the fields of a core/v1 Event, so convert the stored Event to that form first.
        return lambda item: all(predicate(core_event(item)) for predicate in predicates)
    return lambda item: all(predicate(item) for predicate in predicates)


def matches_label_selector(wanted: Mapping[str, Any] | None, item: Object) -> bool:
    """Whether the LabelSelector `wanted` selects `item`. `{}` selects every object, and None no object."""
    if wanted is None:
        return False
    if unknown := set(wanted) - {"matchLabels", "matchExpressions"}:
        raise NotUnderstood(f"a label selector with {unknown}")
    labels = labels_of(item)
    if any(labels.get(key) != value for key, value in (wanted.get("matchLabels") or {}).items()):
        return False
    return all(_satisfies_expression(labels, rule) for rule in wanted.get("matchExpressions") or [])


def _label_predicates(text: str) -> list[Selector]:
    try:
        requirements = parse_selector(text) if text else []
    except InvalidSpec as error:
        raise bad_request(f"unable to parse requirement: {error.value}") from error
    if not requirements:
        return []
    return [lambda item: all(requirement.holds(labels_of(item)) for requirement in requirements)]


def _satisfies_expression(labels: Mapping[str, str], rule: Mapping[str, Any]) -> bool:
    if rule["operator"] not in ("In", "NotIn", "Exists", "DoesNotExist"):
        raise NotUnderstood(f"the label operator {rule['operator']}")
    return requirement_of(rule).holds(labels)


def _field_predicate(kind: ApiKind, text: str) -> Selector:
    """Return the predicate for one term of a `fieldSelector`, such as `spec.nodeName=desk-7`."""
    if not (match := re.fullmatch(r"([A-Za-z.]+)(==|=|!=)(.*)", text)):
        raise bad_request(f"invalid selector: '{text}'; can't understand '{text}'")
    path, operator, value = match.groups()
    if path not in kind.selectable:
        raise _no_such_field(kind, path)
    if operator == "!=":
        return lambda item: _field_text(item, path) != value
    return lambda item: _field_text(item, path) == value


def _no_such_field(kind: ApiKind, path: str) -> Refused:
    """Return the error for a field that a kind cannot be selected by. Its wording depends on the kind."""
    has_own_selectors = bool(kind.selectable - {"metadata.name", "metadata.namespace"})
    if kind.custom or has_own_selectors or kind.plural == "events":
        return bad_request(f"field label not supported: {path}")
    known = '"metadata.name", "metadata.namespace"'
    return bad_request(f'"{path}" is not a known field selector: only {known}')


def _field_text(item: Object, path: str) -> str:
    value = value_at(item, *path.split("."))
    if path == "spec.unschedulable":
        return "true" if value else "false"
    return "" if value is None else str(value)
