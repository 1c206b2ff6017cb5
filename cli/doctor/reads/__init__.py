"""What the checks get: each function takes a `Site`, and returns a value or raises FivespotError.

Requests go through `Connection.once`, so any number of checks may name the same read.
"""
