"""The events that were read from iCalendar files, and those of them that count for one location.

Each file is read by itself, so its encoding, its zones and its exceptions to a series stay its own. The
location is chosen among occurrences, because one class of a series can move to another room.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from zoneinfo import ZoneInfo

import attrs

from fivespot.cli.shared.calendars.rules.events import CalendarEvent
from fivespot.cli.shared.calendars.rules.locations import counts_for
from fivespot.core.library.intervals import Interval
from fivespot.core.library.statements import grouped
from fivespot.core.public.remarks import Remark
from fivespot.core.texts.phrases import one_line


@attrs.frozen(order=True, kw_only=True)
class Occurrence:
    """An occurrence, and what its file says about it.

    Attributes:
        event: its name, and its time with the margins.
        own_time: its time without the margins.
        locations: empty if it names none.
        is_free: whether it is marked as free or tentative.
        is_rounded: whether it was lengthened to whole minutes, or to midnight.
        is_short: whether it is shorter than a day, as a class is.
    """

    event: CalendarEvent
    own_time: Interval
    locations: tuple[str, ...]
    is_cancelled: bool
    is_free: bool
    is_rounded: bool
    is_short: bool

    @property
    def takes_time(self) -> bool:
        """Whether it is not cancelled, and has a length or margins."""
        return not self.is_cancelled and self.event.start < self.event.end


@attrs.frozen(kw_only=True)
class EventFile:
    """The occurrences of a file in a range of days, in no order.

    Attributes:
        name: the name of the file, without its folder.
        label: the path as the user has written it, for a message.
        digest: the hash of the file, such as `sha256:...`.
        names_outside_range: names and first dates of the file's events that have no occurrence in these days.
        unread_part_warnings: warnings on other parts of the file.
        zone: the time zone of the all-day events, and of the range of days.
        home: the zone that the file names; None if it names none or several, or gives it other rules.
        home_is_guessed: whether `home` is only the zone of some events, and not that of the calendar.
        needs_zone: whether `zone` decides when an event is: it lasts whole days, or its times have no zone.
    """

    name: str
    label: str
    digest: str
    occurrences: tuple[Occurrence, ...]
    names_outside_range: tuple[str, ...]
    unread_part_warnings: tuple[Remark, ...]
    zone: ZoneInfo
    home: str | None
    home_is_guessed: bool
    needs_zone: bool

    @property
    def locations(self) -> set[str]:
        """The locations that its occurrences name."""
        return {location for locations in self._by_locations for location in locations}

    @cached_property
    def events(self) -> tuple[CalendarEvent, ...]:
        """The events of all locations that take time, in no order."""
        return tuple(each.event for each in self.occurrences if each.takes_time)

    def occurrences_at(self, location: str | None) -> Iterator[Occurrence]:
        """Yield the occurrences that count for a room, in no order; all of them for None."""
        for locations, occurrences in self._by_locations.items():
            if location is None or counts_for(location, locations):
                yield from occurrences

    @cached_property
    def _by_locations(self) -> Mapping[tuple[str, ...], Sequence[Occurrence]]:
        # `calendar --check` asks one export for each room of a campus.
        return grouped(self.occurrences, lambda each: each.locations)


def recorded_name(file_names: Iterable[str]) -> str:
    """Return the names of files as a schedule records them. Their order does not matter."""
    return ", ".join(sorted(map(one_line, file_names)))


@attrs.frozen(kw_only=True)
class Selection:
    """The events of one or more files that count for `location`; all of them if that is None.

    The files have the same `zone`. `read_by` names the packages that have read them.
    """

    files: tuple[EventFile, ...]
    read_by: str
    location: str | None = None

    @property
    def name(self) -> str:
        """The `recorded_name` of the files."""
        return recorded_name(file.name for file in self.files)

    @property
    def label(self) -> str:
        """The paths, for a message."""
        return " and ".join(file.label for file in self.files)

    @property
    def source(self) -> str:
        """The hashes of the files, and the packages."""
        return f"{', '.join(file.digest for file in self.files)}, read by {self.read_by}"

    @property
    def zone(self) -> ZoneInfo:
        """The time zone of the schedule."""
        return self.files[0].zone

    def has(self, occurrence: Occurrence) -> bool:
        """Whether an occurrence of the files counts for the location."""
        return self.location is None or counts_for(self.location, occurrence.locations)

    @cached_property
    def _occurrences(self) -> list[Occurrence]:
        return sorted(each for file in self.files for each in file.occurrences_at(self.location))

    @property
    def events(self) -> tuple[CalendarEvent, ...]:
        """The events that take time, in order and with their margins. Each is listed once."""
        return tuple(dict.fromkeys(each.event for each in self._occurrences if each.takes_time))

    @property
    def cancelled(self) -> tuple[str, ...]:
        """The names of the cancelled events."""
        return _names(each for each in self._occurrences if each.is_cancelled)

    @property
    def names_without_length(self) -> tuple[str, ...]:
        """The names of the events without a length. With margins, they are in `events`, too."""
        held = (each for each in self._occurrences if not each.is_cancelled)
        return _names(each for each in held if each.own_time[0] == each.own_time[1])

    @property
    def rounded_names(self) -> tuple[str, ...]:
        """The names of the events that were lengthened."""
        return _names(each for each in self._occurrences if each.takes_time and each.is_rounded)

    @property
    def free_or_tentative_names(self) -> tuple[str, ...]:
        """The names of the events that count although they are marked as free or tentative."""
        return _names(each for each in self._occurrences if each.takes_time and each.is_free)

    @property
    def names_outside_range(self) -> tuple[str, ...]:
        """The `names_outside_range` of all files, of each location."""
        return tuple(dict.fromkeys(name for file in self.files for name in file.names_outside_range))


def _names(occurrences: Iterable[Occurrence]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(occurrence.event.label for occurrence in occurrences))
