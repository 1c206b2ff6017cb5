"""Flags and stored forms that only the first release had; see `fivespot.core.deprecated`."""
