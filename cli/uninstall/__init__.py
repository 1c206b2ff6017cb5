"""`5spot uninstall`: delete the ScheduledMachines, so that 5-Spot and its CRDs can be removed.

Each host goes back to its owner, which only the controller can do: it drains the Node, and then closes it, or
deletes its Machine. `--open-nodes` then removes all of 5-Spot from the plain Nodes. With `--keep-machines`,
a host of Cluster API stays in its cluster: its objects are orphaned, which needs no controller.

`rules` is pure. `planning` reads all that decides the deletions, before `removal` sends the first request
that changes something. Start at `_uninstall` in the click command, `cli/commands/uninstall.py`, which has the
order of the steps.
"""
