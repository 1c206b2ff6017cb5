"""The output of `5spot simulate` as a table, JSON, YAML, CSV and a calendar.

`timelines.py` prints a run, and `verdicts.py` prints the one instant of `--at`. The simulation itself is in
`fivespot.core.library.simulation`. The page is in `fivespot.cli.shared.views`.
"""
