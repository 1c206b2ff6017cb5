"""The Nodes that the values of `5spot init --nodes` mean: names, or a label selector.

A bare word can be both. It is a label if a Node has that label; otherwise it is a name.
"""

import difflib
import re
from collections.abc import Collection, Mapping, Sequence
from typing import Final

from fivespot.core.errors import FivespotError, InvalidSpec
from fivespot.core.kubernetes.label_selectors import parse_selector
from fivespot.core.public.remarks import Remark, note
from fivespot.core.texts.phrases import join_first_names

_WORD: Final = re.compile(r"(?:node/)?([A-Za-z0-9](?:[A-Za-z0-9._-]*[A-Za-z0-9])?)")
"""`kubectl get nodes -o name` prints the prefix."""


def names_in(text: str) -> list[str]:
    """Split the text into names at commas and blanks; return no names if any part is not a name."""
    matches = [_WORD.fullmatch(word) for word in re.split(r"\s*,\s*|\s+", text.strip())]
    # Group 1 is the name without the optional prefix `node/`.
    return [match[1] for match in matches if match] if all(matches) else []


def select_node_names(
    texts: Sequence[str], labels: Mapping[str, Mapping[str, str]]
) -> tuple[set[str], list[Remark]]:
    """Return the names of the Nodes that the values of `--nodes` select, and remarks for the user.

    `labels` has the labels of each Node, by its name.

    Raises:
        FivespotError: a name belongs to no Node, a selector matches none, or there are several selectors.
    """
    named_nodes: set[str] = set()
    selectors = []
    for text in texts:
        names = names_in(text)
        is_selector = bool(_nodes_matching(text, labels)) or not names
        if is_selector:
            selectors.append(text)
            continue
        if unknown := [name for name in dict.fromkeys(names) if name not in labels]:
            raise FivespotError("\n".join(_unknown_node_error(name, labels) for name in unknown))
        named_nodes.update(names)
    if not selectors:
        return named_nodes, []
    selector, *others = dict.fromkeys(selectors)
    if others:
        raise FivespotError(
            f"--nodes takes one selector; for the Nodes that match all, write {','.join(selectors)}"
        )
    if not (matching := _nodes_matching(selector, labels)):
        raise FivespotError(f"no Node has the labels {selector}; see `kubectl get nodes --show-labels`")
    remedy = "for the Node of that name, write node/NAME"
    notes = [
        note("NameReadAsLabel", name, f"{name} is read as a label, because a Node has it", remedy)
        for name in names_in(selector)
        if name in labels and matching != {name}
    ]
    return named_nodes | matching, notes


def _nodes_matching(text: str, labels: Mapping[str, Mapping[str, str]]) -> set[str]:
    try:
        requirements = parse_selector(text)
    except InvalidSpec:  # for example, `text` is a list of Node names with blanks between them
        return set()
    return {
        name for name, node_labels in labels.items() if all(each.holds(node_labels) for each in requirements)
    }


def _unknown_node_error(name: str, labels: Mapping[str, Collection[str]]) -> str:
    if any(name in keys for keys in labels.values()):  # the whole value was tried as a selector first
        return f"--nodes: no Node is called {name}; as a label, it selects none together with the other words"
    return f"--nodes: no Node is called {name}, or has such a label; {similar_node(name, labels)}"


def similar_node(name: str, nodes: Collection[str]) -> str:
    """Return `did you mean NAME?` with the Node closest to an unknown name; else list some Nodes."""
    short = name.lower().partition(".")[0]
    similar = [node for node in nodes if node.partition(".")[0] == short]
    similar = similar or difflib.get_close_matches(name.lower(), nodes, n=1)
    return (
        f"did you mean {similar[0]}?" if similar else f"there are {join_first_names(nodes, 10) or 'no Nodes'}"
    )
