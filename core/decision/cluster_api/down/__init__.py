"""Remove a machine from its cluster, gracefully or at once.

`removal.py` begins a removal and chooses its manner: `graceful.py` or `emergency.py`. Both end the pods
with `pods_first.py`, and then delete the Machine and wait for its objects with `common.py`. `finalize.py`
ends the removal.

The controller drains the Node itself. It annotates the Machine before the deletion, so that Cluster API does
not drain the Node again. A Machine that a user has deleted lacks these annotations.
"""
