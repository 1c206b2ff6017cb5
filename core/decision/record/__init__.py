"""The record of a machine: how long its host was offered and lent, and where the rest went (ADR/0072).

`status.record` has sums up to `countedUntil`, and the host's use since then, such as lent, owner or fault.
It changes with every second, so it is normally written only together with another change of the status.
`5spot history` shows it.

Start with `keeping.py`, which finds the present use. `stretches.py` splits the time since the last write,
and `sums.py` adds it up. `last_size.py` keeps the host's size beside the record.
"""
