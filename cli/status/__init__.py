"""`5spot status`: `summary` renders the overview of a fleet, and `screen` prints it."""
