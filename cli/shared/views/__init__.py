"""The views that several commands show: timelines, recorded windows, and the page of `-o html` (ADR/0052).

`rules/` computes what to show, and the modules here render it. `notebook.py` serves the library's `show`.
"""
