"""What each command writes on a machine."""
