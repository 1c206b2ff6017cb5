"""Which events of an export belong to one room.

Exports write a room in many ways, such as `G12/G14` or `g12 (Lab)`. So `--location` matches whole words, in
any case. An event without a location may be in any room, so it counts for each.
"""

import functools
import re
import unicodedata
from collections.abc import Collection, Iterator
from typing import Final

from fivespot.core.errors import FivespotError
from fivespot.core.public.remarks import Remark, note
from fivespot.core.texts.phrases import join_in_order, natural_order, one_line

_MAX_NAMED: Final = 30


@functools.lru_cache(maxsize=4096)
def words_of(location: str) -> str:
    """Return the words and numbers of a location, in lower case and with one blank between them."""
    return " ".join(re.findall(r"[^\W_]+", unicodedata.normalize("NFKC", location).casefold()))


def counts_for(wanted: str, locations: Collection[str]) -> bool:
    """Whether an event at these locations counts for the room `wanted`."""
    return not locations or any(_is_in(wanted, location) for location in locations)


def require_location(wanted: str, locations: Collection[str], file: str) -> None:
    """Raise FivespotError unless one of a file's locations has the room, which would else be always free."""
    if any(_is_in(wanted, location) for location in locations):
        return
    found = f"its locations are {_listed(locations)}" if locations else "its events name no location"
    remedy = "write one of them, or a whole word of it" if locations else "give it a schedule of its own"
    raise FivespotError(
        f"--location {wanted!r} is refused: {file} has no event there on these days; {found}; {remedy}"
    )


def location_notes(wanted: str | None, locations: Collection[str]) -> Iterator[Remark]:
    """Yield a note that names the locations whose events count, if the files have several."""
    if len(set(map(words_of, locations))) <= 1:
        return
    if wanted is None:
        text = f"the events of all locations count: {_listed(locations)}"
        yield note("SeveralLocations", "", text, "for one room, add --location")
        return
    chosen = {location for location in locations if _is_in(wanted, location)}
    text = f"the events at {_listed(chosen)} count, and any without a location"
    if others := set(locations) - chosen:
        text += f"; those at {_listed(others)} are left out"
    yield note("LocationChosen", "", text)


def _is_in(wanted: str, location: str) -> bool:
    return f" {words_of(wanted)} " in f" {words_of(location)} "


def _listed(locations: Collection[str]) -> str:
    # A location may have commas, so quote each.
    names = [repr(one_line(location, 80)) for location in sorted(locations, key=natural_order)]
    return join_in_order(names, _MAX_NAMED)
