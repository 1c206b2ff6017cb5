"""`5spot calendar check`. The library makes schedules, too, so the rest is in `cli/shared/calendars/`."""
