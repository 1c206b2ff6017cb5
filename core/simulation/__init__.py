"""Simulate a fleet in virtual time, with the decision code of production.

`world.py` runs the events in order of time. `fake_cluster.py` is the in-memory cluster of one machine. `delays.py` says
how long hosts take to start and stop. `schedules.py` computes the providers' answers. `run.py` returns the results.
`script/` adds reclaims, edits and outages.
"""
