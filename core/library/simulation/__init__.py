"""Simulate a fleet in virtual time, with the decision code of production.

`world.py` plays events in order of time. Each machine is a `Place`, with an in-memory cluster of its own, and
the controller's reconcile runs on that cluster through `fake_ports.py`. `schedules.py` computes the
providers' answers, and `script/` adds reclaims, edits and outages. Start with `run.py`, then `world.py`.

Four shortcuts save most reconciles:

* Of machines that behave alike, only a representative is simulated (`grouping.py`).
* A machine that has twice reacted alike to a change of answer copies that reaction (`history.py`).
* Groups that differ only in their schedule get the reactions of one pilot (`pilots.py`).
* If the members of a group are reclaimed at different times, few of these are simulated (`reclaim_times.py`).

`shortcuts.py` lists the fields of a spec for which the first three are right.
"""
