"""The rules of `5spot lint`."""

from fivespot.core.linting.findings import Finding, Level, lint

__all__ = ["Finding", "Level", "lint"]
