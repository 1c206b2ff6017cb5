"""Check that a cluster meets the controller's needs, and name the fix for each problem.

Each module has one topic, and `scheduling` serves several of them. The checks that other commands make too
are in `cli/shared/health/rules/`.
"""
