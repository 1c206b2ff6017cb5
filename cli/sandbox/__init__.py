"""`5spot sandbox`: the real controllers, on a cluster in this process and by a virtual clock (ADR/0035).

* `apiserver/` is the API server. kubectl can talk to it, and the tests use it, too.
* `local_cluster/` adds the clock, and stand-ins for Cluster API, the hosts and their agents.
* `controllers.py` applies the user's manifests to that cluster, and runs the controllers.
* `run.py` runs the whole; start there. On a terminal, it shows a live table (`screen.py`, `table.py`).
  Otherwise it prints lines (`story.py`), and can compare the machines' phases with those of a simulation.

Other commands follow the clock of a sandbox, which they read with `cli/shared/connection.py`.
"""
