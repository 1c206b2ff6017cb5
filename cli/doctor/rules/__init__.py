"""Check that a cluster meets the controller's needs, and name the fix for each problem.

Each module has one topic, and `scheduling` serves several of them. The rules that other commands need too
are in `cli/shared/health/rules/`.
"""
