"""The result of converting an exchange's calendar or an iCalendar file."""

from collections.abc import Mapping
from typing import Any

import attrs

from fivespot.core.library.fleet import Fleet, require_fleet
from fivespot.core.public.remarks import Level, Remark, messages_of
from fivespot.core.public.values import short_repr
from fivespot.core.schedule import Schedule, compile_schedule


@attrs.frozen(kw_only=True, repr=False)
class Conversion:
    """A document for `5spot calendar` to print: a whole schedule, or only overrides.

    `CalendarSchedule`, which is public, describes the attributes.
    """

    manifest: Mapping[str, Any] = attrs.field(hash=False)
    comments: tuple[str, ...] = ()
    remarks: tuple[Remark, ...] = ()

    __repr__ = short_repr("warnings")

    @property
    def warnings(self) -> tuple[str, ...]:
        """Where it may lend hosts at the wrong times, such as after the calendar's end."""
        return messages_of(self.remarks, Level.WARNING)

    @property
    def notes(self) -> tuple[str, ...]:
        """The events that were left out or changed, probably as the user expects."""
        return messages_of(self.remarks, Level.NOTE)


@attrs.frozen(kw_only=True, repr=False)
class CalendarSchedule(Conversion):
    """A schedule that was made from an exchange's calendar or an iCalendar file.

    Attributes:
        manifest: the object, for `Fleet.from_documents` or a YAML file.
        comments: the lines that `5spot calendar` prints above it, which name its source.
        remarks: the warnings, and then the notes. `warnings` and `notes` have their messages.
    """

    @property
    def schedule(self) -> Schedule:
        """Its windows. Each use compiles them, so keep the result for many questions."""
        return compile_schedule(self.manifest["kind"], self.manifest["spec"])

    def added_to(self, fleet: Fleet) -> Fleet:
        """Return the fleet with this schedule, in place of one of the same kind, namespace and name."""
        require_fleet(fleet)
        new = Fleet.from_documents(self.manifest)
        replaced = {provider.key for provider in new.providers}
        kept = (provider for provider in fleet.providers if provider.key not in replaced)
        return attrs.evolve(
            fleet, providers=(*kept, *new.providers), problems=(*fleet.problems, *new.problems)
        )
