"""The parts of `5spot calendar`."""
