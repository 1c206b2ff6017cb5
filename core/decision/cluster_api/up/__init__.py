"""Create a machine, and keep it up to date while it is wanted."""
