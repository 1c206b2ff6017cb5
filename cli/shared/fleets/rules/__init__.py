"""The effects of an apply.

What it sends (`apply_patch`), whether it would undo a command's change (`appliers`), and what it takes from
the owners (`protection`).
"""
