"""Pure rules: the spec for an exchange's sessions (`sessions.py`), or for a file's events (`events.py`).

Both compare the finished spec with its calendar, and refuse it unless it is open at exactly the same times.
"""
