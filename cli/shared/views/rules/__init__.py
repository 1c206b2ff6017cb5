"""What the calendar, the page, `status`, `history` and `diff` show, as values.

No rule here evaluates a schedule: the values are derived from `simulate`, `explain` and `histories`. A second
engine could disagree with the controller (ADR/0052).

Start at `timelines.py`, which merges the machines that behave alike into one `Timeline`. From the timelines,
`overview.py` derives `status` and the page, and `half_hours.py` the calendar.
"""
