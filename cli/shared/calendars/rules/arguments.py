"""Check the arguments of the library's calendar functions. Errors name the argument."""

from datetime import date, datetime, timedelta

from fivespot.cli.shared.calendars.rules.locations import words_of
from fivespot.cli.shared.calendars.rules.margins import Margins
from fivespot.cli.shared.calendars.rules.origin import DURING_CHOICES, Days, read_days
from fivespot.core.errors import FivespotError, InvalidSpec
from fivespot.core.library.fleet import third_party_problems
from fivespot.core.public.arguments import require_type, wrong_type
from fivespot.core.texts.phrases import one_line

type Years = int | str | tuple[date, date]
"""2027, a text of `--years`, or the first and the last day."""


class OptionMissing(FivespotError):  # noqa: N818 - a fact about the arguments
    """The files do not tell their time zone or their days, so the caller has to."""


def checked_location(location: str | None) -> str | None:
    """Return the location on one line."""
    require_type("location", location, str | None, "the name of a room, or None")
    if location is None:
        return None
    if not words_of(location):
        raise InvalidSpec("location", location, "write the name of a room, such as G12")
    return one_line(location)


def checked_days(years: Years) -> Days:
    """Return the first and the last day of `years`."""
    match years:
        case int() | str():
            text = str(years)
        case (date() as first, date() as last) if not any(isinstance(day, datetime) for day in years):
            text = f"{first}/{last}"
        case _:
            raise wrong_type("years", years, 'a year, a text such as "2026-2027", or two dates')
    try:
        return read_days(text)
    except InvalidSpec as error:
        raise InvalidSpec("years", text, f"it {error.remedy}") from None


def checked_margins(before: timedelta, after: timedelta) -> Margins:
    """Return the margins."""
    require_type("before", before, timedelta, "a timedelta")
    require_type("after", after, timedelta, "a timedelta")
    return Margins(before, after)


def require_during(during: str) -> None:
    """Raise an error unless `during` is `open` or `closed`."""
    require_type("during", during, str, '"open" or "closed"')
    if during not in DURING_CHOICES:
        raise InvalidSpec("during", during, f"write {' or '.join(DURING_CHOICES)}")


def checked_metadata(name: str, namespace: str | None) -> dict[str, str]:
    """Return the name, and the namespace if there is one: without it, kubectl chooses one at the apply."""
    require_type("name", name, str, "the name of a schedule")
    require_type("namespace", namespace, str | None, "a name or None")
    metadata = {"name": name} if namespace is None else {"name": name, "namespace": namespace}
    for error in third_party_problems({"metadata": metadata}):
        raise InvalidSpec(error.field.removeprefix("metadata."), error.value, error.remedy)
    return metadata
