"""Print tables, JSON, CSV and warnings, and write files.

Scripts read the standard output of a pipe, so it keeps the lines of earlier releases. A newer remark is shown
in place on a terminal, and otherwise printed on standard error.
"""
