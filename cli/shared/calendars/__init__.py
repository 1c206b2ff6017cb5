"""Makes a schedule from an exchange's calendar or from iCalendar files.

This package serves `5spot calendar`, and the library's `fivespot.exchange_schedule` and `ics_schedule`. Only
commands and the library read calendars, never a running controller (ADR/0021). So the result is a plain
schedule for a range of days. Its annotations record the source, for `5spot calendar check`.

A misread calendar would lend hosts at the wrong times. So data whose meaning would be a guess is refused, and
events that are left out or changed are reported. A schedule from files lends only on the days that it knows.

Start with `schedules.py`. It reads a source (`exchanges.py`, or `ics.py` with its helpers), and `rules/`
turns that into a spec.
"""
