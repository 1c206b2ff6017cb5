"""`5spot-agent check`."""
