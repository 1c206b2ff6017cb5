"""Recognise a column by which the author of a sheet may say which hosts take part, for a warning."""

import re
from typing import Final

_LENDING: Final = "lend(able|ing)?|opt(ed|s)?_?(in|out)|participat(es?|ing|ion)|tak(es?|ing)_?part"
"""Words that have no other meaning in an inventory, and so count anywhere in a heading."""
_SWITCH: Final = (
    "(en|dis)abled?|active|available|lent|borrow(able)?|shar(ed?|e?able|ing)|(in|ex)cluded?|exempt(ed)?"
    "|skip(ped)?|ignored?|omit|leaveout|consent(ed|s)?|inpool|pooled|5spot|killswitch"
)
"""Words that count only among fillers: `Is active` does, but `Last active` and `Shared folder` do not."""
_FILLER: Final = (
    "do|not?|dont|never|is|can|may|be|ok(ay)?|to|in|from|for|with|the|this|it"
    "|host|node|machine|desk|computer|pc|owner|pool|cluster|fleet|5spot|yn|yes|true|false"
)


def may_say_who_takes_part(heading: str, *, has_other_meaning: bool) -> bool:
    """Return whether a heading, as `column_name` normalises it, is one such as `Lend?` or `In pool (y/n)`.

    If the heading `has_other_meaning`, one word about lending among other words is not enough.
    """
    if not has_other_meaning and re.search(f"(?<![a-z])({_LENDING})(?![a-z])", heading):
        return True
    # Drop a remark in brackets. Drop the separators too, because `DoNotLend` has none.
    letters = re.sub(r"\([^()]*\)|\[[^][]*\]|[\W_]", "", heading)
    fillers = f"({_FILLER}){{0,4}}"
    if letters.endswith(("with", "to")):  # `Shared with` has people's names
        return False
    return re.fullmatch(f"{fillers}({_LENDING}|{_SWITCH}){fillers}", letters) is not None
