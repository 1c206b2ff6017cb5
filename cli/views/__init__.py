"""Render the values of `fivespot.core.tools.views` for a terminal, as markdown, as JSON, and as a page."""
