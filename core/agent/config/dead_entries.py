"""The shapes of entries that never match, such as `exe:x`, `x*` and `x, y`. The cluster refuses new ones.

The policy `5spot-dead-entries` in `deploy/controller/admission.yaml` has the same expressions, so they use
only the syntax that Python and RE2 share. The models have no such rule, because a stored list stays valid.

The shapes look only at the text before the first option: `java -cp lib/*` and `train --gpus=0,1` can match.
`mistakes.py` has the advice for each shape, and warns of those that are only doubtful.
"""

import re
from typing import Final

QUALIFIERS: Final = r"^\s*(?:(?:except|exact|nocase):\s*)*"
"""The other expressions apply to the text after this."""
TOO_SHORT: Final = r"^(?:argv:\s*[!-~]{0,2}|[-/=][!-~]?|[!-~][/=])?\s*$"
"""The agent leaves such an entry out, even with `argv:`."""
LITERAL_SHAPES: Final = (
    r"^argv:",
    # The title of a file, as in `Run, Robot!.exe`.
    r"(?:^|[/\\])[^a-z/\\.][^/\\.]*,[^/\\]*\.(?i:exe|x86|x86_64|x64|appimage|jar|sh)\s*$",
)
DEAD_SHAPES: Final = (
    # An unknown prefix, but no drive, URL, or title such as `ray::IDLE` and `nginx: master`.
    r"^(?:!|[A-Za-z][A-Za-z_-]+:(?:[^\s:/]|/[^/]))",
    # A wildcard or a regular expression.
    r"^(?:[^\s=-][^\s=]*\s+)*(?:[^\s=-][^\s=]*)?\*",
    r"^(?:\^|[^\s=/-][^\s=/]*\?\s*$)",
    # A list: a separator in the first word, or at the end of a later one.
    r"^(?:[^\s=-][^\s=]*)?(?:[,;|]|\n\s*\S)",
    r"^(?:[^\s=-][^\s=]*\s+)+(?:[^\s=-][^\s=]*)?[,;|](?:\s|$)",
    # Quotes, `~` or a variable, which only a shell removes or expands.
    r"^(?:\x22|\x27.*\x27\s*$|~\w*/|\$[A-Z{])",
)


def never_matches(entry: str) -> bool:
    """Whether the cluster refuses this as a new entry of `killIfCommands`."""
    text = re.sub(QUALIFIERS, "", entry, count=1, flags=re.ASCII)

    def has(shape: str) -> bool:
        return re.search(shape, text, re.ASCII) is not None

    return has(TOO_SHORT) or (any(map(has, DEAD_SHAPES)) and not any(map(has, LITERAL_SHAPES)))
