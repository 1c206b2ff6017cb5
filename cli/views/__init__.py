"""Render the values of `fivespot.core.views` for a terminal, as markdown, as JSON, and as a page."""
