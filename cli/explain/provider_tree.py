"""The tree of a composite in `5spot explain`, as text."""

import io
from typing import Final

lazy from rich.tree import Tree

from fivespot.cli.shared.printing.terminal import console
from fivespot.core.library.provider_tree import Branch
from fivespot.core.texts.phrases import one_line

_ANSWERS: Final = {True: "is active", False: "is inactive", None: "has no answer"}
_UNWRAPPED: Final = 10_000


def tree_as_lines(root: Branch) -> list[str]:
    """Return a composite schedule as a tree for `5spot explain`, with one line for each provider in it.

    `=>` marks the providers from which the composite's answer comes.
    """
    text = io.StringIO()
    console(file=text, width=_UNWRAPPED, color_system=None).print(_tree(root))
    return [line.rstrip() for line in text.getvalue().splitlines()]


def _tree(branch: Branch) -> Tree:
    name = f"{branch.provider} ({branch.operator})" if branch.operator else branch.provider
    label = f"{'=> ' if branch.decides else ''}{name} {_ANSWERS[branch.active]}"
    if branch.repeated:
        label += ": see above"
    elif not branch.members and (why := one_line(branch.why)):
        label += f": {why}"
    tree = Tree(label)
    tree.children = [_tree(member) for member in branch.members]
    return tree
