"""Read the manual's tables of permissions."""

import re

from tests.docs.sections import section


def table(heading: str) -> dict[str, set[str]]:
    """Return the verbs of each resource in the table below a heading of the page."""
    text = section("threat-model.md", heading)
    return {
        name: set(verbs.split(", "))
        for name, verbs in re.findall(r"^\| `(.+?)` \| (.+?) \|", text, re.MULTILINE)
    }
