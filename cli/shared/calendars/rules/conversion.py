"""The result of converting an exchange's calendar or an iCalendar file."""

from collections.abc import Mapping
from typing import Any

import attrs

from fivespot.core.library.fleet import Fleet, require_fleet
from fivespot.core.public.values import short_repr
from fivespot.core.schedule import Schedule, compile_schedule


@attrs.frozen(kw_only=True, repr=False)
class Conversion:
    """A document for `5spot calendar` to print: a whole schedule, or only overrides.

    `CalendarSchedule`, which is public, describes the attributes.
    """

    manifest: Mapping[str, Any] = attrs.field(hash=False)
    comments: tuple[str, ...] = ()
    warnings: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()

    __repr__ = short_repr("warnings")


@attrs.frozen(kw_only=True, repr=False)
class CalendarSchedule(Conversion):
    """A schedule that was made from an exchange's calendar or an iCalendar file.

    Attributes:
        manifest: the object, for `Fleet.from_documents` or a YAML file.
        comments: the lines that `5spot calendar` prints above it, which name its source.
        warnings: where it may lend hosts at the wrong times, such as after the calendar's end.
        notes: what was left out or changed in a way that is probably expected.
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
