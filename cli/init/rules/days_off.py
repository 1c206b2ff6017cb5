"""`--days-off`: the dates on which the owners' working hours do not apply. `generated` has the schedules."""

from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime
from typing import Final

from fivespot.cli.init.rules.existing import MAX_NAMES_PER_NOTE
from fivespot.cli.init.rules.generated import NamedHours
from fivespot.core.errors import FivespotError, InvalidSpec
from fivespot.core.public.remarks import Remark, info
from fivespot.core.schedule import TIME_BASED, read_spec
from fivespot.core.schedule.dates import days_of
from fivespot.core.texts.phrases import join_first_names, join_in_order

_FORMS: Final = "write real dates such as 2027-03-26, and ranges such as 2027-12-24/2027-12-31, with commas"
_DAYS_OF_YEAR: Final = 365


def read_days_off(texts: Iterable[str]) -> list[str]:
    """Return the dates and ranges in order, or raise InvalidSpec."""
    entries = sorted({entry.strip() for text in texts for entry in text.split(",")})
    try:
        read_spec(TIME_BASED, {"windows": [], "holidays": entries})
    except InvalidSpec as error:
        raise InvalidSpec("", error.value, _FORMS if isinstance(error.value, str) else error.remedy) from None
    for entry in entries:
        if days_of(entry).length > _DAYS_OF_YEAR:
            remedy = "it is longer than a year, so a year may be mistyped; correct it, or split the range"
            raise InvalidSpec("", entry, remedy)
    return entries


def require_one_zone(hours: Iterable[NamedHours]) -> None:
    """Raise FivespotError if days off would apply in several zones: one site's holiday is another's work."""
    zones = {member["spec"]["timezone"] for each in hours for member in each.members}
    if len(zones) > 1:
        raise FivespotError(
            f"--days-off would apply in {join_first_names(zones, 10)}, whose holidays may differ; "
            "run init for each site with its own days, and choose its rows with --only COLUMN=VALUE"
        )


def days_off_notes(entries: Sequence[str], now: datetime) -> Iterator[Remark]:
    """Yield a note that counts each range's days and marks past dates, so that a typing error shows."""

    def described(entry: str) -> str:
        if entry.rpartition("/")[2] < now.date().isoformat():
            return f"{entry} (past)"
        return f"{entry} ({days_of(entry).length} days)" if "/" in entry else entry

    if entries:
        listed = join_in_order([*map(described, entries)], MAX_NAMES_PER_NOTE)
        yield info("DaysOff", "", f"working hours do not apply on {listed}")
