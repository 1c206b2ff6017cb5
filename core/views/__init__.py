"""What the calendar, the page, `status` and `diff` show, as values. All are derived from `simulate` and `explain`."""
